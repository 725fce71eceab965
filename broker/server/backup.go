package server

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"pestle/broker/internal/backup"
	"pestle/broker/step"
)

const (
	// maxBackups is the number of backups that a node serves at the same time.
	maxBackups = 2
	// backupPatience is how long a backup waits for a majority, for example during an
	// election.
	backupPatience = 10 * time.Second
	// backupRetry is the pause before a failed step of a backup is repeated.
	backupRetry = 100 * time.Millisecond
	// backupStall is how long a client may read nothing before its backup is abandoned.
	backupStall = 5 * time.Minute
)

// backupHandler returns the handler for GET /backup, which streams a backup of the cluster.
// The node reads the next chunk only after the client has received the previous one.
func (s *httpAPI) backupHandler() http.HandlerFunc {
	running := make(chan struct{}, maxBackups)
	return func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodGet {
			w.Header().Set("Allow", http.MethodGet)
			respond(w, nil, refuse(http.StatusMethodNotAllowed, "METHOD_NOT_ALLOWED"))
			return
		}
		select {
		case running <- struct{}{}:
			defer func() { <-running }()
		default:
			respond(w, nil, &httpError{http.StatusTooManyRequests, "TOO_MANY_BACKUPS", fmt.Sprintf("this node is already serving %d backups; try again later", maxBackups)})
			return
		}
		s.serveBackup(w, r)
	}
}

func (s *httpAPI) serveBackup(w http.ResponseWriter, r *http.Request) {
	started := time.Now()
	out := &backupStream{ResponseWriter: w, control: http.NewResponseController(w)}
	w.Header().Set("Content-Type", "application/octet-stream")
	w.Header().Set("Connection", "close") // the write deadline must not affect a later request
	origin := backup.Origin{Release: s.cfg.Core.Release, Protected: s.cfg.Access != nil, Lossy: flag(r.URL.Query(), "allow_unreadable", false, false)}
	var refused error // the error of the internal request that made the backup fail
	err := backup.Take(func(req step.Request) (step.Reply, error) {
		if req.Kind == step.ReqEndBackup { // also if the client has gone
			return s.ask(context.WithoutCancel(r.Context()), req)
		}
		var reply step.Reply
		if refused = s.checkStillAllowed(r.Context()); refused != nil {
			return reply, withDetail(refused)
		}
		if reply, refused = s.askPatiently(r.Context(), req); refused != nil {
			return reply, withDetail(refused)
		}
		return reply, nil
	}, origin, out)
	if err == nil {
		s.cfg.Log.Info("backup sent", "client", r.RemoteAddr, "bytes", out.sent, "duration", time.Since(started).Round(time.Millisecond))
		return
	}
	s.cfg.Log.Warn("backup failed", "client", r.RemoteAddr, "bytes", out.sent, "error", err)
	if out.sent == 0 {
		respond(w, nil, refused)
		return
	}
	_ = out.control.Flush()     // send the last record, which says why the backup failed; the client may be gone
	panic(http.ErrAbortHandler) // break the connection, so that any HTTP client reports a failure
}

// withDetail returns an error whose text includes the explanation of an *httpError.
func withDetail(err error) error {
	if known, ok := errors.AsType[*httpError](err); ok && known.Detail != "" {
		return fmt.Errorf("%s: %s", known.Code, known.Detail)
	}
	return err
}

// askPatiently submits a request to the event loop, and retries it for a while after a
// temporary failure.
func (s *httpAPI) askPatiently(ctx context.Context, req step.Request) (step.Reply, error) {
	deadline := time.Now().Add(backupPatience)
	for {
		reply, err := s.ask(ctx, req)
		switch {
		case err == nil, reply.Code == "", reply.Code == "EXITING", reply.Code == step.CodeQuarantined, reply.Code == step.CodeUnreadable,
			reply.Code == step.CodeInterrupted:
			return reply, err
		case time.Now().Before(deadline):
		case req.Kind == step.ReqBarrier:
			return reply, &httpError{http.StatusServiceUnavailable, reply.Code, fmt.Sprintf(
				"for %v this node could not confirm with a majority that its data is current; back up another node, or check pestle cluster status; if the majority is lost for good, stop this node and use --data-path", backupPatience)}
		default:
			return reply, err
		}
		select {
		case <-ctx.Done():
			return reply, err
		case <-time.After(backupRetry):
		}
	}
}

// backupStream is the body of a response to GET /backup.
type backupStream struct {
	http.ResponseWriter
	control *http.ResponseController
	sent    int64
}

func (b *backupStream) Write(data []byte) (int, error) {
	if err := b.control.SetWriteDeadline(time.Now().Add(backupStall)); err != nil {
		return 0, err
	}
	b.sent += int64(len(data))
	return b.ResponseWriter.Write(data)
}
