package described

import (
	"cmp"
	"context"
	"io"

	"pestle/history"
	"pestle/systems"
	"pestle/systems/external"
)

// readiness is what the client program last said about a node.
type readiness struct {
	version  string
	notReady string
}

// StartAdmin implements systems.Scripted.
func (s *System) StartAdmin(ctx context.Context, nodes []systems.Node, topic string, log io.Writer) (systems.System, error) {
	program, options, err := s.Client()
	if err != nil {
		return nil, err
	}
	program.Stderr, options.Topic = log, topic
	if s.admin, err = external.StartAdmin(ctx, program, options, nodes); err != nil {
		return nil, err
	}
	if s.admin.Can(external.OpKept) {
		return keeper{s}, nil
	}
	return s, nil
}

// AdminErr implements systems.Scripted.
func (s *System) AdminErr() error {
	if s.admin.Pipe == nil {
		return nil
	}
	return s.admin.Err()
}

// StopAdmin implements systems.Scripted.
func (s *System) StopAdmin() {
	if s.admin.Pipe != nil {
		_ = s.admin.Close() // AdminErr returns the same error
	}
}

// ask runs a request to the admin program, and returns when it is answered or ctx is done.
// Requests about one subject take turns, and an abandoned request keeps its turn until the
// program answers it. Otherwise the polls of a paused node would pile up in the program's
// input, and delay the requests about all other nodes.
func ask[T any](ctx context.Context, s *System, subject string, request func(context.Context) (T, error)) (T, error) {
	var none T
	s.mu.Lock()
	if s.turns[subject] == nil {
		s.turns[subject] = make(chan struct{}, 1)
	}
	turn := s.turns[subject]
	s.mu.Unlock()
	select {
	case turn <- struct{}{}:
	case <-ctx.Done():
		return none, ctx.Err()
	}
	var answer T
	answered := make(chan error, 1)
	go func() {
		var err error
		answer, err = request(context.WithoutCancel(ctx)) // the pipe gives up on a program that stays silent
		<-turn
		answered <- err
	}()
	select {
	case err := <-answered:
		return answer, err
	case <-ctx.Done():
		return none, ctx.Err()
	}
}

// Ready implements systems.System.
func (s *System) Ready(ctx context.Context, n systems.Node) (ready bool, apart string) {
	answer, err := ask(ctx, s, n.Name, func(ctx context.Context) (external.Readiness, error) { return s.admin.Ready(ctx, n) })
	s.mu.Lock()
	defer s.mu.Unlock()
	last := s.readiness[n.Name]
	last.version = cmp.Or(answer.Version, last.version)
	if err == nil {
		last.notReady = `the client answers ready with "ready": false`
	} else if ctx.Err() == nil {
		last.notReady = "the client answers ready with the error: " + err.Error()
	}
	s.readiness[n.Name] = last
	return answer.Ready, answer.Apart
}

// NotReady implements systems.Scripted.
func (s *System) NotReady(n systems.Node) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return cmp.Or(s.readiness[n.Name].notReady, "the client has not answered ready")
}

// Version implements systems.System. It returns the version from the latest answer to ready.
func (s *System) Version(_ context.Context, n systems.Node) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return cmp.Or(s.readiness[n.Name].version, "unknown")
}

// NameConsumers sets the consumers that Create names, by channel. Call it before StartAdmin.
func (s *System) NameConsumers(byChannel map[string][]string) { s.consumers = byChannel }

// Create implements systems.System.
func (s *System) Create(ctx context.Context, n systems.Node, topic, channel string) error {
	_, err := ask(ctx, s, n.Name, func(ctx context.Context) (struct{}, error) {
		return struct{}{}, s.admin.CreateFor(ctx, n, topic, channel, s.consumers[channel])
	})
	return err
}

// Survey implements systems.System. A failed poll reports nothing.
func (s *System) Survey(ctx context.Context, nodes []systems.Node, topic string) history.Survey {
	survey, _ := ask(ctx, s, external.OpSurvey, func(ctx context.Context) (history.Survey, error) { return s.admin.Survey(ctx, nodes, topic) })
	return survey
}

// keeper is a System whose client program can read finished messages back.
type keeper struct{ *System }

// Kept implements systems.Keeper.
func (s keeper) Kept(ctx context.Context, nodes []systems.Node, topic string, each func(id, position string)) error {
	return s.admin.Kept(ctx, nodes, topic, each)
}
