package client

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"os"
	"runtime"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"pestle/broker/nsq"
)

// readTable returns the cases of a table in testdata, which the Python client's tests read too.
func readTable[T any](t *testing.T, name string) (cases []T) {
	text, err := os.ReadFile("testdata/" + name + ".json")
	wantNoError(t, errors.Join(err, json.Unmarshal(text, &cases)))
	return cases
}

var tableHandlers = map[string]func(*Delivery) error{
	"succeed":                  func(*Delivery) error { return nil },
	"fail":                     func(*Delivery) error { return errors.New("failed") },
	"crash":                    func(*Delivery) error { panic("crashed") },
	"fail with a cancellation": func(*Delivery) error { return context.Canceled },
	"end its own worker":       func(*Delivery) error { runtime.Goexit(); return nil },
	"reject":                   func(*Delivery) error { return Reject(nil) },
	"reject, wrapped":          func(*Delivery) error { return errors.Join(Reject(nil)) },
	"postpone":                 func(*Delivery) error { return Postpone(time.Minute) },
	"finish, then fail":        func(d *Delivery) error { return errors.Join(d.Finish(), errors.New("failed")) },
	"retry, then succeed":      func(d *Delivery) error { return d.Retry(5 * time.Second) },
	"outlast the timeout":      func(*Delivery) error { time.Sleep(90 * time.Second); return nil },
	"outlast the lease":        func(*Delivery) error { time.Sleep(16 * time.Minute); return nil },
	"give up when lost": func(d *Delivery) error {
		sleepUntil(d.Lost)
		return nil
	},
	"give up when it cannot extend": func(d *Delivery) error {
		sleepUntil(func() bool { return d.Extend() != nil })
		return nil
	},
	"finish when lost": func(d *Delivery) error {
		sleepUntil(d.Lost)
		return d.Finish()
	},
}

func sleepUntil(condition func() bool) {
	for !condition() {
		time.Sleep(time.Second)
	}
}

// recordAnswers returns a consumer's commands until it falls silent, and refuses some of them.
func (n *node) recordAnswers(refusal string) (list []string) {
	verbs := map[nsq.CommandKind]string{nsq.CmdFin: "FIN", nsq.CmdReq: "REQ", nsq.CmdReject: "REJECT", nsq.CmdPostpone: "POSTPONE"}
	for silent := 0; silent < 100; silent++ {
		for synctest.Wait(); len(n.commands) > 0; silent = 0 {
			switch c := <-n.commands; {
			case c.Kind == nsq.CmdTouch && refusal == "TOUCH":
				n.refuse(c, nsq.CodeTouchFailed, "TOUCH "+c.ID.String()+" failed")
			case c.Kind == nsq.CmdRdy:
				list = append(list, fmt.Sprint("RDY ", c.Count))
			case c.DelayMS > 0:
				list = append(list, fmt.Sprintf("%s %ds", verbs[c.Kind], (c.DelayMS+500)/1000))
			case c.Kind != nsq.CmdTouch:
				list = append(list, verbs[c.Kind])
			}
		}
		n.do((*nsq.Session).Heartbeat)
		time.Sleep(time.Second)
	}
	return list
}

func TestTableOfHandlers(t *testing.T) {
	for _, c := range readTable[struct{ Handler, Refusal, Commands, State string }](t, "handlers") {
		t.Run(c.Handler+"/"+c.Refusal, func(t *testing.T) {
			simulate(t, Config{}, all, func(w *world) {
				n, _ := w.consume(w.Context(), func(_ context.Context, d *Delivery) error { return tableHandlers[c.Handler](d) })
				n.do(func(*nsq.Session) { n.refusal = c.Refusal })
				for id := range uint64(2) { // the second message shows that the consumer has survived
					n.deliver(id)
					want(w, "the commands", strings.Join(n.recordAnswers(c.Refusal), ", "), c.Commands)
				}
				s := w.Stats()
				counts := map[string]int64{"finished": s.Finished, "retried": s.Retried, "postponed": s.Postponed, "rejected": s.Rejected, "lost": s.Lost}
				want(w, "the counters", fmt.Sprint(s.Received, counts[c.State], s.InFlight), "2 2 0")
			})
		})
	}
}

func TestTableOfPublishes(t *testing.T) {
	type row struct {
		Responses     []string
		Idempotent    bool
		Outcome, Code string
	}
	for _, c := range readTable[row](t, "publishes") {
		t.Run(fmt.Sprint(c.Responses, c.Idempotent), func(t *testing.T) {
			simulate(t, Config{}, all, func(w *world) {
				n, result := w.accept(), w.publish(w.Context(), "1", "", map[bool]string{true: "i"}[c.Idempotent])
				for _, response := range c.Responses {
					switch attempt := n.expectPublish("1"); response {
					case "OK":
						n.store(attempt)
					case "hang up":
						n.socket.Close()
						n = w.accept()
					case "silence":
						n = w.accept()
					default:
						code, text, _ := strings.Cut(response, " ")
						n.refuse(attempt, nsq.Code(code), text)
					}
				}
				err := await(w, result)
				if wantError(w, err, map[string]error{"not stored": ErrNotStored, "unknown": ErrOutcomeUnknown}[c.Outcome]); c.Code != "" {
					wantCode(w, err, c.Code)
				}
				n.expectNothing()
				s := w.Stats()
				counts := map[string]int64{"stored": s.Published, "not stored": s.NotStored, "unknown": s.OutcomeUnknown}
				want(w, "the counters", fmt.Sprint(counts[c.Outcome], s.PublishRetries, s.Pending), fmt.Sprint(1, len(c.Responses)-1, 0))
			})
		})
	}
}

// The table also binds the broker's HTTP API.
func TestTableOfTraces(t *testing.T) {
	type row struct {
		Name                 string
		Incoming, Own, Added map[string]string
		Body                 int
	}
	b := startBroker(t)
	b.create("t")
	client := connect(t, Config{}, b)
	for _, c := range readTable[row](t, "traces") {
		body := strings.Repeat("x", c.Body)
		maps.Copy(c.Added, c.Own)
		check := func(path string) {
			d := fetchOne(t, client, "t")
			want(t, path+", "+c.Name+": the result", fmt.Sprint(d.Headers), fmt.Sprint(c.Added))
			wantNoError(t, d.Finish())
		}
		_, err := client.Publish(WithTrace(t.Context(), (&Delivery{Headers: c.Incoming}).Trace()), Message{Topic: "t", Body: []byte(body), Headers: c.Own})
		wantNoError(t, err)
		check("Go")

		batch, _ := json.Marshal([]map[string]any{{"body": body, "headers": c.Own}})
		request, _ := http.NewRequest(http.MethodPost, "http://"+b.http+"/publish?topic=t", bytes.NewReader(batch))
		for name, value := range c.Incoming {
			request.Header.Set(name, value)
		}
		response, err := http.DefaultClient.Do(request)
		wantNoError(t, err)
		response.Body.Close()
		want(t, c.Name+": the status", response.StatusCode, http.StatusOK)
		check("HTTP")
	}
}
