package pagetest

import (
	"context"
	"encoding/json"
	"fmt"
	"html"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"pestle/internal/testsize"
)

// browserTimeout stops a browser that hangs. Opening a page normally takes about a second.
const browserTimeout = 2 * time.Minute

// Seen is the result of loading a page in a browser.
type Seen struct {
	DOM      string   // the page's HTML after its script ran
	Console  []string // console output, including errors
	Requests []string // URLs that the page requested, other than local files
}

// Open loads a page in headless Chromium. path is a file or a URL that starts with
// http://127.0.0.1. The test fails if the page writes to the console or requests anything
// other than local files and URLs under path. The test is skipped unless PESTLE_TEST_FULL is
// set, and then fails if Chromium is not installed.
func Open(t *testing.T, path string) Seen {
	t.Helper()
	seen := Look(t, path)
	for _, line := range seen.Console {
		t.Errorf("%s wrote to the console: %s", path, line)
	}
	for _, address := range seen.Requests {
		t.Errorf("%s requested %s", path, address)
	}
	return seen
}

// Look is like Open but does not fail the test on console output or requests.
func Look(t *testing.T, path string) Seen {
	t.Helper()
	testsize.Full(t)
	chromium, err := exec.LookPath("chromium")
	if err != nil {
		t.Fatal("this test needs chromium on PATH; on Debian: apt-get install chromium")
	}
	address, served := path, strings.HasPrefix(path, "http://127.0.0.1:")
	if !served {
		if path, err = filepath.Abs(path); err != nil {
			t.Fatal(err)
		}
		address = "file://" + path
	}
	dir := t.TempDir()
	log := filepath.Join(dir, "net.json")
	ctx, cancel := context.WithTimeout(t.Context(), browserTimeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, chromium, "--headless", "--no-sandbox", "--disable-gpu", "--disable-breakpad",
		"--no-first-run", "--disable-background-networking", "--disable-component-update", "--disable-extensions", "--disable-sync",
		"--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1", // block the browser's own background requests
		"--user-data-dir="+filepath.Join(dir, "profile"), "--log-net-log="+log, "--enable-logging=stderr", "--dump-dom", address)
	var dom, errs strings.Builder
	cmd.Stdout, cmd.Stderr = &dom, &errs
	// Use a process group, so that no child process outlives the test.
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	cmd.WaitDelay = browserTimeout / 2 // child processes may outlive the browser briefly
	err = cmd.Run()
	if cmd.Process != nil {
		_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) // usually the group is already empty
	}
	if err != nil {
		t.Fatalf("open %s in chromium: %v\n%s", path, err, errs.String())
	}
	requests, err := requested(log)
	if err != nil {
		t.Fatalf("read the requests of %s: %v", path, err)
	}
	if served {
		requests = slices.DeleteFunc(requests, func(asked string) bool { return strings.HasPrefix(asked, address) })
	}
	seen := Seen{DOM: dom.String(), Requests: requests}
	for line := range strings.Lines(errs.String()) {
		if at := console.FindStringIndex(line); at != nil {
			seen.Console = append(seen.Console, strings.TrimSpace(line[at[1]:]))
		}
	}
	return seen
}

// requested returns the non-file URLs in Chromium's network log. It skips the browser's own
// requests, which have no origin, and end-of-request events, which have no URL.
func requested(path string) ([]string, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	var log struct {
		Constants struct {
			Types map[string]int `json:"logEventTypes"`
		} `json:"constants"`
		Events []struct {
			Type   int `json:"type"`
			Params struct {
				URL       string `json:"url"`
				Initiator string `json:"initiator"`
			} `json:"params"`
		} `json:"events"`
	}
	if err := json.Unmarshal(text, &log); err != nil {
		return nil, fmt.Errorf("chromium's network log: %w", err)
	}
	start, ok := log.Constants.Types["URL_REQUEST_START_JOB"]
	if !ok {
		return nil, fmt.Errorf("chromium's network log names no event URL_REQUEST_START_JOB: its format changed")
	}
	var list []string
	for _, e := range log.Events {
		if e.Type == start && e.Params.URL != "" && !strings.HasPrefix(e.Params.URL, "file://") && e.Params.Initiator != "not an origin" {
			list = append(list, e.Params.URL)
		}
	}
	return list, nil
}

// console matches the prefix of a console line in Chromium's log: CONSOLE(12) or
// CONSOLE:12, depending on the version.
var console = regexp.MustCompile(`:CONSOLE[:(][0-9]+\)?\]`)

var tags = regexp.MustCompile(`<[^>]*>`)

// Texts returns the visible text of each element with the given tag name, in order, with
// whitespace collapsed. Such elements must not be nested.
func (s Seen) Texts(name string) []string {
	name = regexp.QuoteMeta(name)
	var list []string
	for _, m := range regexp.MustCompile(`(?s)<`+name+`(?:\s[^>]*)?>(.*?)</`+name+`>`).FindAllStringSubmatch(s.DOM, -1) {
		list = append(list, Text(m[1]))
	}
	return list
}

// Text returns the visible text of an HTML fragment.
func Text(source string) string {
	return strings.Join(strings.Fields(html.UnescapeString(tags.ReplaceAllString(source, " "))), " ")
}
