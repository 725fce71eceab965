package adminui

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/url"
	"time"

	"pestle/broker/internal/access"
	"pestle/internal/direct"
)

// maxNotifications is the number of changes that may wait for a slow endpoint.
const maxNotifications = 256

// Notifier returns a value for Config.Notify that writes an audit line for each change. If the
// endpoint is not empty, it also posts the changes there, in order, until ctx ends. A failed
// notification is logged and not repeated.
func Notifier(ctx context.Context, endpoint string, timeout time.Duration, log *slog.Logger) func(Change) {
	queue := make(chan Change, maxNotifications)
	go func() {
		for {
			select {
			case <-ctx.Done():
				return
			case c := <-queue:
				if err := post(ctx, direct.Client(timeout), endpoint, c); err != nil {
					log.Warn("cannot send a notification", "action", c.Action, "error", err)
				}
			}
		}
	}()
	return func(c Change) {
		access.Audit(log, cmp.Or(c.User, "unknown"), c.RemoteIP, c.Action, "ok", "topic", c.Topic, "channel", c.Channel, "node", c.Node)
		if endpoint == "" {
			return
		}
		select {
		case queue <- c:
		default:
			log.Warn("dropping a notification, because the endpoint is too slow", "action", c.Action)
		}
	}
}

func post(ctx context.Context, client *http.Client, endpoint string, c Change) error {
	body, err := json.Marshal(c)
	if err != nil {
		return err
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, endpoint, bytes.NewReader(body))
	if err != nil {
		return err
	}
	req.Header.Set("Content-Type", "application/json")
	resp, err := client.Do(req)
	if err != nil {
		return withoutURL(err) // which may hold a secret
	}
	defer resp.Body.Close()
	if resp.StatusCode >= http.StatusBadRequest {
		return fmt.Errorf("the response is %s", resp.Status)
	}
	return nil
}

// withoutURL removes the URL from an error of an HTTP client.
func withoutURL(err error) error {
	if wrapped, ok := errors.AsType[*url.Error](err); ok {
		return wrapped.Err
	}
	return err
}
