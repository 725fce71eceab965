package systems_test

import (
	"bytes"
	"context"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"io"
	"net/http"

	"pestle/internal/brokerapi"
	"pestle/systems"
)

// httpPeer uses one connection to the HTTP API, with Go's own client.
type httpPeer struct {
	destination
	client *http.Client
	unsent int
}

func openHTTP(to destination) (peer, error) {
	return &httpPeer{destination: to, client: &http.Client{Transport: &http.Transport{}}}, nil
}

// post sends a request, and decodes the response unless into is nil. The token may be empty.
func post(ctx context.Context, client *http.Client, url, token string, body []byte, into any) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, url, bytes.NewReader(body))
	if err != nil {
		return err
	}
	if token != "" {
		request.Header.Set("Authorization", "Bearer "+token)
	}
	response, err := client.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	answer, err := io.ReadAll(response.Body)
	switch {
	case err == nil && response.StatusCode != http.StatusOK:
		return fmt.Errorf("%s: %.200s", response.Status, answer)
	case err == nil && into != nil:
		return json.Unmarshal(answer, into)
	}
	return err
}

func (p *httpPeer) post(path string, body []byte, into any) error {
	return post(context.Background(), p.client, "http://"+p.node.HTTP+path, "", body, into)
}

// send leaves the request to acked, because the client cannot send one without waiting.
func (p *httpPeer) send(messages int) error {
	p.unsent = messages
	return nil
}

func (p *httpPeer) acked() (int, error) {
	if p.unsent == 1 {
		return 1, p.post("/pub?topic=t", p.payload, nil)
	}
	body := binary.BigEndian.AppendUint32(nil, uint32(p.unsent))
	for range p.unsent {
		body = append(binary.BigEndian.AppendUint32(body, uint32(len(p.payload))), p.payload...)
	}
	return p.unsent, p.post("/mpub?topic=t&binary=true", body, nil)
}

func (p *httpPeer) take() (int, error) {
	var pulled brokerapi.Pulled
	if err := p.post("/channel/pull?topic=t&channel=ch&max=100&wait=10ms", nil, &pulled); err != nil || len(pulled.Messages) == 0 {
		return 0, err
	}
	answers := make([]brokerapi.Answer, len(pulled.Messages))
	for i, m := range pulled.Messages {
		answers[i] = brokerapi.Answer{Receipt: m.Receipt, Action: "finish"}
	}
	body, err := json.Marshal(answers)
	if err != nil {
		return 0, err
	}
	return len(answers), p.post("/channel/answer?topic=t&channel=ch", body, nil)
}

func (p *httpPeer) close() { p.client.CloseIdleConnections() }

// addPestleTopics creates topics that each have a channel.
func addPestleTopics(ctx context.Context, n systems.Node, names []string) error {
	type object = map[string]any
	var topics []object
	for _, name := range names {
		topics = append(topics, object{"name": name, "channels": []object{{"name": "ch"}}})
	}
	body, err := json.Marshal(object{"topics": topics})
	if err != nil {
		return err
	}
	return post(ctx, http.DefaultClient, "http://"+n.HTTP+"/topic/apply", "", body, nil)
}
