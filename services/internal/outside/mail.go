package outside

import (
	"bytes"
	"crypto/tls"
	"encoding/base64"
	"io"
	"log"
	"maps"
	"mime"
	"mime/multipart"
	"mime/quotedprintable"
	"net/mail"
	"net/textproto"
	"slices"
	"strings"

	"github.com/emersion/go-sasl"
	"github.com/emersion/go-smtp"

	"pestle/services"
)

// This file accepts mail.

// maxNesting limits the depth of the parts of a mail that are decoded.
const maxNesting = 8

func (s *StandIn) newMailServer() *smtp.Server {
	server := smtp.NewServer(smtp.BackendFunc(func(c *smtp.Conn) (smtp.Session, error) {
		from := s.routeOf(c.Conn())
		if _, secure := c.TLSConnectionState(); secure {
			s.clients.note(from, trusted)
		}
		return &mailSession{journal: &s.journal, from: from}, nil
	}))
	server.Domain = "outside.invalid"
	server.AllowInsecureAuth = true
	server.EnableSMTPUTF8 = true
	server.MaxLineLength = maxBody
	server.ErrorLog = log.New(io.Discard, "", 0)
	// The library does not say how STARTTLS has ended, so it counts as failed until the next greeting.
	server.TLSConfig = &tls.Config{MinVersion: tls.VersionTLS12, GetConfigForClient: func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
		s.clients.note(s.routeOf(hello.Conn), hungUp)
		return s.tlsConfig(), nil
	}}
	return server
}

// mailSession accepts any login and any mail.
type mailSession struct {
	journal  *journal
	from     route
	envelope []string // the sender and the recipients
}

func (m *mailSession) Reset()        { m.envelope = nil }
func (m *mailSession) Logout() error { return nil }

func (m *mailSession) Mail(sender string, _ *smtp.MailOptions) error {
	m.envelope = []string{sender}
	return nil
}

func (m *mailSession) Rcpt(recipient string, _ *smtp.RcptOptions) error {
	m.envelope = append(m.envelope, recipient)
	return nil
}

func (m *mailSession) Data(r io.Reader) error {
	message, err := readAll(r)
	if err != nil {
		return err
	}
	text := oneLine(services.MailMethod, m.from.host, strings.Join(m.envelope, " "), mailText(message))
	m.journal.record(Call{Service: m.from.service, Method: services.MailMethod, Host: m.from.host, Text: text}, keyTerms{})
	return nil
}

func (m *mailSession) AuthMechanisms() []string {
	return []string{"PLAIN", "LOGIN", "CRAM-MD5", "XOAUTH2", "OAUTHBEARER"}
}

func (m *mailSession) Auth(mechanism string) (sasl.Server, error) {
	switch mechanism {
	case "LOGIN":
		return &anyLogin{prompts: []string{"Username:", "Password:"}}, nil
	case "CRAM-MD5":
		return &anyLogin{prompts: []string{"<1@outside.invalid>"}}, nil
	}
	return &anyLogin{prompts: []string{""}}, nil
}

// anyLogin accepts any answers to its prompts. A client may send the first answer unasked.
type anyLogin struct{ prompts []string }

func (l *anyLogin) Next(answer []byte) (prompt []byte, done bool, err error) {
	if answer != nil {
		l.prompts = l.prompts[1:]
	}
	if len(l.prompts) == 0 {
		return nil, true, nil
	}
	return []byte(l.prompts[0]), false, nil
}

// mailText returns the decoded headers and parts of a mail, or the mail itself if it is malformed.
func mailText(raw []byte) string {
	message, err := mail.ReadMessage(bytes.NewReader(raw))
	if err != nil {
		return string(raw)
	}
	return partText(textproto.MIMEHeader(message.Header), message.Body, 0)
}

// partText returns as much of a part of a mail as can be decoded.
func partText(header textproto.MIMEHeader, body io.Reader, depth int) string {
	texts := headerTexts(header)
	kind, parameters, _ := mime.ParseMediaType(header.Get("Content-Type")) // a part without a valid type is text
	if strings.HasPrefix(kind, "multipart/") && parameters["boundary"] != "" && depth < maxNesting {
		parts := multipart.NewReader(body, parameters["boundary"])
		for part, err := parts.NextRawPart(); err == nil; part, err = parts.NextRawPart() {
			texts = append(texts, partText(part.Header, part, depth+1))
		}
		return strings.Join(texts, " ")
	}
	switch strings.ToLower(header.Get("Content-Transfer-Encoding")) {
	case "base64":
		body = base64.NewDecoder(base64.StdEncoding, body)
	case "quoted-printable":
		body = quotedprintable.NewReader(body)
	}
	content, _ := io.ReadAll(body) // what precedes an error still counts
	return strings.Join(append(texts, string(content)), " ")
}

func headerTexts(header textproto.MIMEHeader) (texts []string) {
	// An id is ASCII, which other character sets keep.
	words := mime.WordDecoder{CharsetReader: func(_ string, text io.Reader) (io.Reader, error) { return text, nil }}
	for _, name := range slices.Sorted(maps.Keys(header)) {
		if omittedHeaders.MatchString(name) || name == "Message-Id" {
			continue
		}
		value := strings.Join(header[name], " ")
		if decoded, err := words.DecodeHeader(value); err == nil {
			value = decoded
		}
		texts = append(texts, name+":", value)
	}
	return texts
}
