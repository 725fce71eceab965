package vm

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"pestle/run/driver"
	"pestle/run/vm/internal/message"
)

// session is the host's side of the guest's harness.
type session struct {
	Options
	ctx context.Context
	dir *os.Root // keeps the guest's files inside the run directory

	end       *message.End // nil until the guest has ended
	stoppedAt int64
	image     Image
	ticks     []int64 // of this run; while it lasts, image has those of the recorded run
	cpuTime   time.Duration
}

func newSession(ctx context.Context, o Options) (*session, error) {
	dir, err := os.OpenRoot(o.Dir)
	if err != nil {
		return nil, fmt.Errorf("open the run directory: %w", err)
	}
	return &session{Options: o, ctx: ctx, dir: dir}, nil
}

func (s *session) close() { _ = s.dir.Close() } // it has no unwritten data

// respond answers a request of the guest's harness.
func (s *session) respond(request []byte) ([]byte, error) {
	if len(request) == 0 {
		return nil, errors.New("the guest sent an empty request")
	}
	switch kind, body := request[0], request[1:]; {
	case kind == message.KindTick && len(body) == 8:
		return s.order(int64(binary.LittleEndian.Uint64(body)))
	case kind == message.KindFiles:
		return nil, s.writeFiles(body)
	case kind == message.KindProgress:
		var p driver.Progress
		if json.Unmarshal(body, &p) == nil && s.Progress != nil {
			p.Busy = "" // a wait for the emulated CPU says nothing about this machine
			s.Progress(p)
		}
		return nil, nil
	case kind == message.KindSecrets:
		return json.Marshal(s.Plan.Secrets)
	case kind == message.KindEnd:
		var end message.End
		if err := json.Unmarshal(body, &end); err != nil {
			return nil, fmt.Errorf("read the guest's result: %w", err)
		}
		s.end = &end
		return nil, errEnded
	}
	return nil, fmt.Errorf("the guest sent a request of the unknown kind %d", request[0])
}

// order returns the response to a tick.
func (s *session) order(now int64) ([]byte, error) {
	switch {
	case s.ctx.Err() != nil:
		return json.Marshal(message.Order{Interrupt: true})
	case s.Exec != "" && now >= s.image.stopBefore(s.ExecAt):
		s.stoppedAt = now
		return json.Marshal(message.Order{Exec: s.Exec})
	}
	s.ticks = append(s.ticks, now)
	return nil, nil
}

func (s *session) writeFiles(pieces []byte) error {
	for len(pieces) > 0 {
		p, rest, err := message.CutPiece(pieces)
		if err != nil {
			return err
		}
		if err := s.writePiece(p); err != nil {
			return fmt.Errorf("save the guest's file %s: %w", p.Path, err)
		}
		pieces = rest
	}
	return nil
}

func (s *session) writePiece(p message.Piece) error {
	if err := s.dir.MkdirAll(filepath.Dir(p.Path), 0o755); err != nil {
		return err
	}
	file, err := s.dir.OpenFile(p.Path, os.O_CREATE|os.O_WRONLY, 0o644)
	if err != nil {
		return err
	}
	_, err = file.WriteAt(p.Data, p.Offset)
	return errors.Join(err, file.Truncate(p.Size), file.Close())
}
