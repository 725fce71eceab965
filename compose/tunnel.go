package compose

import (
	"archive/tar"
	"bytes"
	"context"
	"encoding/gob"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path"
	"strings"
	"time"

	"github.com/docker/docker/pkg/stdcopy"
	"github.com/hashicorp/yamux"

	"pestle/internal/rundir"
	"pestle/run/driver"
	"pestle/scenarios"
)

// This file is the launcher's side of a harness in a container. The container's standard streams
// carry several connections. On the first, the harness gets its assignment and sends bulletins, and
// the launcher closes it to interrupt the run. The others lead to the engine, whose socket is
// therefore never mounted.

// bulletin is one message of the harness. The last one has Done.
type bulletin struct {
	Line    string
	Phase   *driver.Progress
	Done    bool
	Outcome driver.Outcome
	Err     string
	Refusal string // a clause that says why the run must be repeated in real time, or ""
}

type duplex struct {
	io.ReadCloser
	io.Writer
}

// tunnelConfig has no timeout that a busy or sleeping machine, or skipped time, could trip.
func tunnelConfig() *yamux.Config {
	const century = 100 * 365 * 24 * time.Hour
	c := yamux.DefaultConfig()
	c.EnableKeepAlive, c.ConnectionWriteTimeout, c.StreamOpenTimeout, c.StreamCloseTimeout, c.LogOutput = false, century, 0, 0, io.Discard
	return c
}

// attend starts the harness, serves it until it ends, and fetches the run's files.
func (r *launcher) attend(interrupt context.Context) (out driver.Outcome, complete bool, err error) {
	ctx, harness := context.WithoutCancel(interrupt), r.objects.name(scenarios.Harness)
	streams, err := r.engine.attach(ctx, harness)
	if err != nil {
		return out, false, fmt.Errorf("attach to the harness: %w", err)
	}
	defer streams.Close()
	if err := r.engine.start(ctx, harness); err != nil {
		return out, false, fmt.Errorf("start the harness: %w", err)
	}
	var stderr bytes.Buffer
	stdout, w := io.Pipe()
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		_, err := stdcopy.StdCopy(w, &stderr, streams.Reader)
		w.CloseWithError(err)
	}()
	last, err := r.converse(interrupt, duplex{stdout, streams.Conn})
	streams.Close()
	if <-ended; err != nil {
		err = fmt.Errorf("lost the harness in the container %s: %w; %.2000s", harness, err, stderr.String())
	} else if last.Refusal != "" && interrupt.Err() == nil {
		return out, false, clockRefusal{last.Refusal}
	} else if last.Err != "" {
		err = errors.New(last.Err)
	}
	unfetched := r.fetch(ctx, harness)
	return last.Outcome, last.Done && unfetched == nil, errors.Join(err, unfetched)
}

// converse returns the last bulletin of the harness.
func (r *launcher) converse(interrupt context.Context, streams io.ReadWriteCloser) (b bulletin, err error) {
	session, err := yamux.Client(streams, tunnelConfig())
	if err != nil {
		return b, err
	}
	defer func() { _ = session.Close() }()                                 // it never fails
	relaying, stop := context.WithCancel(context.WithoutCancel(interrupt)) // an interrupted harness still needs the engine
	defer stop()
	go func() {
		for conn, err := session.Accept(); err == nil; conn, err = session.Accept() {
			go r.engine.relay(relaying, conn)
		}
	}()
	control, err := session.Open()
	if err != nil {
		return b, err
	}
	err = gob.NewEncoder(control).Encode(r.task)
	defer context.AfterFunc(interrupt, func() {
		_ = control.SetReadDeadline(time.Now().Add(2 * callWithin)) // it never fails
		control.Close()
	})()
	for bulletins := gob.NewDecoder(control); err == nil && !b.Done; {
		b = bulletin{}
		if err = bulletins.Decode(&b); b.Line != "" {
			r.Progress(b.Line)
		} else if b.Phase != nil && r.Phase != nil {
			r.Phase(*b.Phase)
		}
	}
	return b, err
}

// relay connects conn with the engine until either side closes. The harness sees any failure as a
// closed connection.
func (e *Engine) relay(ctx context.Context, conn net.Conn) {
	defer conn.Close()
	engine, err := e.api.Dialer()(ctx)
	if err != nil {
		return
	}
	go func() {
		_, _ = io.Copy(engine, conn)
		engine.Close()
	}()
	_, _ = io.Copy(conn, engine)
}

// fetch copies the run's files from a container into the run directory.
func (r *launcher) fetch(ctx context.Context, container string) error {
	// Podman cannot copy from a container that exits meanwhile.
	_ = r.engine.api.ContainerKill(ctx, container, "KILL") // it has usually exited
	r.objects.howItEnded(ctx, container)
	archive, _, err := r.engine.api.CopyFromContainer(ctx, container, runPath)
	if err == nil {
		err = errors.Join(extractRun(archive, r.Dir), archive.Close())
	}
	if err != nil {
		return fmt.Errorf("copy the run's files from the engine: %w", err)
	}
	return nil
}

// extractRun writes the regular files and directories of an archive of a run directory into dir.
func extractRun(archive io.Reader, dir string) error {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer func() { _ = root.Close() }() // it holds no data
	for files := tar.NewReader(archive); err == nil; {
		var header *tar.Header
		if header, err = files.Next(); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			break
		}
		_, name, _ := strings.Cut(path.Clean(header.Name), "/")
		switch top, _, _ := strings.Cut(name, "/"); {
		case top == "" || top == authDir || top == rundir.PlanName:
		case header.Typeflag == tar.TypeDir:
			err = root.MkdirAll(name, 0o755)
		case header.Typeflag == tar.TypeReg:
			var file *os.File
			if file, err = root.Create(name); err == nil {
				_, err = io.Copy(file, files)
				err = errors.Join(err, file.Close())
			}
		}
	}
	return err
}
