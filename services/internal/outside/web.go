package outside

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"compress/zlib"
	"crypto/tls"
	"encoding/json"
	"io"
	"log"
	"maps"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"pestle/services"
)

// This file answers HTTP requests.

const newID = "{new_id}"

var defaultResponse = services.OutsideResponse{Status: http.StatusOK, Body: `{"id":"` + newID + `","status":"succeeded","ok":true,"success":true}`}

// omittedHeaders hold secrets, or numbers that could be taken for the id of an input.
var omittedHeaders = regexp.MustCompile(`(?i)^(accept.*|(proxy-)?authorization|baggage|connection|content-(encoding|length|type)|cookie|.*date|expect|keep-alive|.*time(stamp)?|.*trace.*|.*user-agent|.*version|.*api-?key|.*telemetry|.*retry.*|amz-sdk-.*|x-stainless-.*)$`)

func (s *StandIn) newWebServer() *http.Server {
	return &http.Server{ //nolint:gosec // it has no timeout, because a fault may hold a client for any time
		Handler:  http.HandlerFunc(s.answer),
		ErrorLog: log.New(io.Discard, "", 0),
		ConnState: func(conn net.Conn, state http.ConnState) {
			// Node.js checks the certificate after the handshake, and then only closes the connection.
			if _, secure := conn.(*tls.Conn); secure && state == http.StateClosed {
				s.clients.note(s.routeOf(conn), hungUp)
			}
		},
	}
}

func (s *StandIn) answer(w http.ResponseWriter, r *http.Request) {
	local, _ := r.Context().Value(http.LocalAddrContextKey).(net.Addr)
	client, _ := netip.ParseAddrPort(r.RemoteAddr) // no service has the zero value
	from := s.routeBetween(client, addressOf(local))
	if r.TLS != nil {
		s.clients.note(from, trusted)
	}
	body, err := readAll(r.Body)
	if err != nil { // a real server does not act on half a request either
		http.Error(w, "the request is incomplete", http.StatusBadRequest)
		return
	}
	call, terms := callOf(r, body, from)
	id, accepted := s.journal.record(call, terms)
	if !accepted {
		respond(w, reusedKeyResponse, "")
		return
	}
	response := defaultResponse
	matches := func(o services.OutsideResponse) bool { return o.To.Matches(call.Method, call.Host, call.Path) }
	if i := slices.IndexFunc(s.options.Responses, matches); i >= 0 {
		response = s.options.Responses[i]
	}
	respond(w, response, id)
}

// readAll reads a body to its end, and returns its first maxBody bytes.
func readAll(r io.Reader) ([]byte, error) {
	body, err := io.ReadAll(io.LimitReader(r, maxBody))
	if err == nil {
		_, err = io.Copy(io.Discard, r)
	}
	return body, err
}

func respond(w http.ResponseWriter, response services.OutsideResponse, id string) {
	body := []byte(strings.ReplaceAll(response.Body, newID, id))
	if json.Valid(body) {
		w.Header().Set("Content-Type", "application/json")
	}
	for name, value := range response.Headers {
		w.Header().Set(name, strings.ReplaceAll(value, newID, id))
	}
	w.Header().Set("Content-Length", strconv.Itoa(len(body)))
	w.WriteHeader(response.Status)
	_, _ = w.Write(body) // the client may be gone, and some statuses have no body
}

func callOf(r *http.Request, body []byte, from route) (Call, keyTerms) {
	host := strings.TrimSuffix(strings.ToLower((&url.URL{Host: r.Host}).Hostname()), ".")
	c := Call{Service: from.service, Method: r.Method, Host: cmp.Or(host, from.host), Path: r.URL.Path}
	texts := []string{c.Method, c.Host + c.Path, unescape(r.URL.RawQuery)}
	for _, name := range slices.Sorted(maps.Keys(r.Header)) {
		if !omittedHeaders.MatchString(name) {
			texts = append(texts, name+":", strings.Join(r.Header[name], " "))
		}
	}
	text := string(decompress(r.Header.Get("Content-Encoding"), body))
	parameters := parametersOf(r, text)
	fields := jsonFields(text)
	// Some clients call every body a form.
	if fields == nil && strings.Contains(r.Header.Get("Content-Type"), "x-www-form-urlencoded") {
		fields, _ = url.ParseQuery(text) // it returns the valid fields
		text = unescape(text)
	}
	c.Text = oneLine(append(texts, text)...)
	name, key := keyIn(r.Header, r.URL.Query(), fields)
	c.Key = key
	return c, termsOf(name, parameters)
}

// jsonFields returns the texts and numbers at the top of a JSON object, or nil for any other text.
func jsonFields(text string) map[string][]string {
	var object map[string]any
	decoder := json.NewDecoder(strings.NewReader(text))
	decoder.UseNumber()
	if decoder.Decode(&object) != nil {
		return nil
	}
	fields := map[string][]string{}
	for name, value := range object {
		switch value := value.(type) {
		case string:
			fields[name] = []string{value}
		case json.Number:
			fields[name] = []string{value.String()}
		}
	}
	return fields
}

var escaped = regexp.MustCompile(`%[[:xdigit:]]{2}|\+`)

// unescape undoes URL encoding, and keeps what is not validly encoded.
func unescape(text string) string {
	return escaped.ReplaceAllStringFunc(text, func(code string) string {
		plain, _ := url.QueryUnescape(code) // the expression matches only valid codes
		return plain
	})
}

// decompress returns as much of a body as can be decoded, up to maxBody bytes.
func decompress(encoding string, body []byte) []byte {
	var plain io.Reader
	var err error
	switch {
	case bytes.HasPrefix(body, []byte("\x1f\x8b")):
		plain, err = gzip.NewReader(bytes.NewReader(body))
	case strings.EqualFold(encoding, "deflate"):
		plain, err = zlib.NewReader(bytes.NewReader(body))
	default:
		return body
	}
	if err != nil {
		return body
	}
	decoded, _ := io.ReadAll(io.LimitReader(plain, maxBody)) // the body may have been cut at maxBody
	return decoded
}
