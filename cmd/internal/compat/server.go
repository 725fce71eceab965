package compat

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// server is a command that listens on loopback until it is stopped.
type server struct {
	cmd       *exec.Cmd
	http, tcp string
	log       chan string // receives the output after the address, once the server has ended
}

var (
	httpAddress = regexp.MustCompile(`(?:^listening .*http=|http://)(127\.0\.0\.1:[0-9]+)`)
	tcpAddress  = regexp.MustCompile(`tcp=(127\.0\.0\.1:[0-9]+)`)
	httpClient  = &http.Client{Timeout: time.Minute, Transport: &http.Transport{DisableKeepAlives: true}}
)

// start starts a server and waits for the line with its address.
func (p Program) start(dir, arguments string) (*server, error) {
	r, w, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	s := &server{cmd: exec.Command(p.Path, strings.Fields(arguments)...), log: make(chan string, 1)}
	s.cmd.Dir, s.cmd.Stdout, s.cmd.Stderr = dir, w, w
	if err = errors.Join(s.cmd.Start(), w.Close(), r.SetReadDeadline(time.Now().Add(commandLimit))); err != nil {
		return nil, errors.Join(err, r.Close())
	}
	var output []string
	for lines := bufio.NewScanner(r); lines.Scan(); {
		output = append(output, lines.Text())
		if m := httpAddress.FindStringSubmatch(lines.Text()); m != nil {
			s.http = m[1]
			if m = tcpAddress.FindStringSubmatch(lines.Text()); m != nil {
				s.tcp = m[1]
			}
			go func() {
				defer r.Close()
				var log strings.Builder
				for lines.Scan() {
					log.WriteString(lines.Text() + "\n")
				}
				s.log <- log.String()
			}()
			return s, nil
		}
	}
	return nil, errors.Join(fmt.Errorf("pestle %s printed no address:\n%s", arguments, strings.Join(output, "\n")), s.stop(), r.Close())
}

// stop interrupts the server and waits for it to exit.
func (s *server) stop() error {
	_ = s.cmd.Process.Signal(os.Interrupt) // it may have ended already, which Wait reports
	kill := time.AfterFunc(time.Minute, func() { _ = s.cmd.Process.Kill() })
	defer kill.Stop()
	return s.cmd.Wait()
}

// kill ends the server without a graceful stop, and returns its log.
func (s *server) kill() string {
	_ = s.cmd.Process.Kill() // it may have ended already, which its log shows
	_ = s.cmd.Wait()         // reports the kill
	return <-s.log
}

// request sends "METHOD PATH" or "METHOD PATH BODY". A comma in the body is a newline.
func (s *server) request(line string) (status int, body []byte, err error) {
	words := append(strings.Fields(line), "")
	return s.send(words[0]+" "+words[1], strings.ReplaceAll(words[2], ",", "\n"))
}

// send sends "METHOD PATH" with a body. The headers are pairs of a name and a value.
func (s *server) send(request, content string, headers ...string) (status int, body []byte, err error) {
	method, path, _ := strings.Cut(request, " ")
	r, err := http.NewRequest(method, "http://"+s.http+path, strings.NewReader(content))
	if err != nil {
		return 0, nil, err
	}
	for pair := range slices.Chunk(headers, 2) {
		r.Header.Set(pair[0], pair[1])
	}
	answer, err := httpClient.Do(r)
	if err != nil {
		return 0, nil, err
	}
	defer answer.Body.Close()
	body, err = io.ReadAll(answer.Body)
	return answer.StatusCode, body, err
}

// addServe runs pestle serve on the campaigns that the scripted commands wrote, and records
// its HTTP routes.
func (f Facts) addServe(p Program, dir string) (err error) {
	s, err := p.start(dir, "serve campaigns --listen 127.0.0.1:0")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, s.stop()) }()
	for _, path := range []string{"/", "/red/", "/red/report.html", "/red/campaign.json", "/red/runs/compat-1/report.html", "/red/runs/compat-1/verdict.json", "/no-such-page"} {
		status, _, err := s.request("GET " + path)
		if err != nil {
			return err
		}
		f["route serve GET "+path] = strconv.Itoa(status)
	}
	return nil
}
