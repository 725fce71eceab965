package command

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	gonsq "github.com/nsqio/go-nsq"

	"pestle/broker/internal/nsqtool"
	"pestle/broker/nsq"
	"pestle/broker/server"
	"pestle/broker/server/datadir"
	"pestle/broker/step"
	"pestle/internal/cli"
)

// toolBroker is a broker that the tools are tested against.
type toolBroker struct {
	t         *testing.T
	tcp, http string
}

func startToolBroker(t *testing.T) toolBroker {
	dir, err := datadir.OpenDir(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	s, err := server.Open(server.Config{
		Core: step.Config{FileSize: 1 << 20}, TCPAddress: "127.0.0.1:0", HTTPAddress: "127.0.0.1:0", BroadcastAddress: "127.0.0.1",
		FS: dir, Clock: server.SystemClock(), Log: slog.New(slog.DiscardHandler),
	})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	over := make(chan error, 1)
	go func() { over <- s.Run(ctx) }()
	select {
	case <-s.Ready():
	case err := <-over:
		t.Fatal(err)
	}
	t.Cleanup(func() {
		cancel()
		<-over
	})
	return toolBroker{t, s.TCPAddr().String(), s.HTTPAddr().String()}
}

// run runs a command line in which TCP and HTTP stand for the broker's addresses. It checks
// the exit code and that either output has the wanted text, and returns standard output.
func (b toolBroker) run(line, input string, code int, want string) string {
	b.t.Helper()
	var out, errOut bytes.Buffer
	root := rootCommand()
	root.SetIn(strings.NewReader(input))
	root.SetOut(&out)
	root.SetErr(&errOut)
	args := strings.Fields(line)
	for i, arg := range args {
		if address, ok := map[string]string{"TCP": b.tcp, "HTTP": b.http}[arg]; ok {
			args[i] = address
		}
	}
	if got := cli.Execute(b.t.Context(), root, args); got != code || !strings.Contains(out.String()+errOut.String(), want) {
		b.t.Fatalf("pestle %s: exit code %d, want %d and %q; the output is:\n%s%s", line, got, code, want, &out, &errOut)
	}
	return out.String()
}

// wantTail checks the next messages of a channel of the topic t.
func (b toolBroker) wantTail(channel string, bodies ...string) {
	b.t.Helper()
	got := b.run(fmt.Sprintf("tail -nsqd-tcp-address TCP -topic t -channel %s -n %d", channel, len(bodies)), "", 0, "")
	if want := strings.Join(bodies, "\n") + "\n"; got != want {
		b.t.Fatalf("channel %s delivered %q, want %q", channel, got, want)
	}
}

func TestToolsPassEachMessageOnce(t *testing.T) {
	b, dir := startToolBroker(t), t.TempDir()
	b.run("topic apply - --http HTTP", "topics: [{name: t, channels: [{name: c}]}]", 0, "made 2 changes")
	b.run("topic apply - --http HTTP", "topics: [{nmae: t}]", 64, "standard input:1:") //nolint:misspell // the typo is the input
	b.run("pub -nsqd-tcp-address TCP -topic=t -json", "1\n\n2\n3\n4\n5\n\xff", 0, `"messages":6`)
	b.run("stat -nsqd-http-address HTTP -nsqd-http-address http://"+b.http+" -topic t -channel c -count 1 -interval 1ms", "", 0, "|       6       0       6 ")
	b.wantTail("c", "1", "2")
	b.run("tail -nsqd-tcp-address TCP -topic t -channel c -n=1 -json", "", 0, `"attempts":1,"body":"3"`)
	b.run("to-file -lookupd-http-address HTTP -topic-pattern ^t$ -channel c -n 2 -filename-format <TOPIC>.log -output-dir "+dir, "", 0, "")
	if data, err := os.ReadFile(filepath.Join(dir, "t.log")); string(data) != "4\n5\n" {
		t.Errorf("the file has %q, error %v", data, err)
	}
	if info, err := os.Stat(filepath.Join(dir, "t.log")); err != nil || info.Mode()&0o007 != 0 {
		t.Errorf("other users can read the file: %v, error %v", info, err)
	}
	b.run("tail -nsqd-tcp-address TCP -topic t -channel c -n 1 -json", "", 0, `"body_base64":"/w=="`)
}

func TestPubStoresOneCopyInEachCluster(t *testing.T) {
	first, second := startToolBroker(t), startToolBroker(t)
	alias := strings.Replace(first.tcp, "127.0.0.1", "localhost", 1)
	first.run("pub -topic t -nsqd-tcp-address TCP -nsqd-tcp-address "+second.tcp+" -nsqd-tcp-address "+alias, "1\n2\n", 0, "published 2 messages")
	for _, b := range []toolBroker{first, second} {
		b.run("pub -topic t -nsqd-tcp-address TCP", "end\n", 0, "")
		b.wantTail("c", "1", "2", "end")
	}
}

func TestTailWithoutAChannelRemovesNothing(t *testing.T) {
	b := startToolBroker(t)
	b.run("pub -nsqd-tcp-address TCP -topic t", "1\n2\n3\n", 0, "")
	b.run("tail -nsqd-tcp-address TCP -topic t -n 1 -print-topic", "", 0, "t | 1\n")
	b.run("tail -lookupd-http-address HTTP -topic t -n 3", "", 0, "1\n2\n3\n")
	b.wantTail("c", "1", "2", "3")
}

func TestTailDoesNotSubscribeAtAServerThatCannotWatch(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	received := make(chan []byte, 1)
	go func() {
		conn, err := listener.Accept()
		if err != nil {
			return
		}
		defer conn.Close()
		_, _ = conn.Write(nsq.AppendFrame(nil, nsq.FrameResponse, []byte(`{"max_rdy_count": 2500, "msg_timeout": 60000}`)))
		data, _ := io.ReadAll(conn)
		received <- data
	}()
	toolBroker{t: t, tcp: listener.Addr().String()}.run("tail -nsqd-tcp-address TCP -topic t", "", 1, "--channel=tail#ephemeral")
	if data := <-received; bytes.Contains(data, []byte("SUB")) {
		t.Errorf("the server received %q", data)
	}
}

func TestToFileFinishesNothingThatItCouldNotWrite(t *testing.T) {
	b, dir := startToolBroker(t), t.TempDir()
	b.run("pub -nsqd-tcp-address TCP -topic t", "1\n", 0, "published 1 message")
	if err := os.Mkdir(filepath.Join(dir, "taken"), 0o700); err != nil {
		t.Fatal(err)
	}
	b.run("to-file -nsqd-tcp-address TCP -topic t -channel c -filename-format taken -output-dir "+dir, "", 2, "is a directory")
	b.wantTail("c", "1")
}

// unsyncedSink accepts messages, but cannot make them safe.
type unsyncedSink struct{ nsqtool.Printer }

func (*unsyncedSink) Flush() error { return syscall.EIO }

func TestNoMessageIsFinishedAfterAFailedSync(t *testing.T) {
	b := startToolBroker(t)
	b.run("pub -nsqd-tcp-address TCP -topic t", "1\n", 0, "")
	c := nsqtool.Consumer{
		Client: nsqtool.Client{Config: gonsq.NewConfig(), Log: slog.New(slog.DiscardHandler)},
		Source: nsqtool.Source{Addresses: []string{b.tcp}}, Topics: []string{"t"}, Channel: "c", MaxInFlight: 10,
	}
	c.Config.DialTimeout = time.Minute
	if count, err := c.Run(t.Context(), &unsyncedSink{nsqtool.Printer{Out: io.Discard}}); count != 0 || !errors.Is(err, syscall.EIO) {
		t.Fatalf("finished %d messages, with error %v", count, err)
	}
	b.run("pub -nsqd-tcp-address TCP -topic t", "2\n3\n", 0, "")
	b.run("tail -nsqd-tcp-address TCP -topic t -channel c -n 3", "", 0, "1\n")
}

func TestToolErrors(t *testing.T) {
	b := startToolBroker(t)
	b.run("pub -nsqd-tcp-address TCP -topic t", "1\n2\n"+strings.Repeat("x", 1<<20+1)+"\n4\n", 1, "line 3 and the rest of the input were not acknowledged")
	b.run("tail -nsqd-tcp-address TCP -topic t -tls", "", 1, "declined TLS")
	b.run("stat -nsqd-http-address HTTP -topic t -channel none", "", 1, "no broker has the channel none")
	for line, want := range map[string]string{
		"tail":                          "--topic is required",
		"tail -topci t":                 "--topci",
		"tail t":                        `unexpected argument "t"`,
		"tail -topic a/b":               `--topic is "a/b"`,
		"tail -topic t -consumer-opt x": `the option "x"`,
		"tail -topic t -nsqd-tcp-address TCP -lookupd-http-address HTTP": "not both",
		"pub -topic t -delimiter ab":                                     "one byte",
		"to-file -topic-pattern t":                                       "needs --lookupd-http-address",
		"to-file -topic t -gzip -filename-format x":                      "needs <REV>",
		"to-file -topic t -filename-format ../x":                         "not inside --output-dir",
	} {
		b.run(line, "", 64, want)
	}
}

// nsqdRecords encodes messages as in a disk queue of nsqd.
func nsqdRecords(bodies ...string) string {
	var out []byte
	for i, body := range bodies {
		out = binary.BigEndian.AppendUint32(out, uint32(26+len(body)))
		out = fmt.Appendf(append(out, make([]byte, 10)...), "%016x%s", i, body)
	}
	return string(out)
}

func TestImportNSQ(t *testing.T) {
	b, dir := startToolBroker(t), t.TempDir()
	for name, data := range map[string]string{
		"nsqd.dat":                 `{"topics":[{"name":"t","paused":true,"channels":[{"name":"a"},{"name":"b","paused":true}]}]}`,
		"t.diskqueue.000000.dat":   nsqdRecords("both") + "torn",
		"t:a.diskqueue.000000.dat": nsqdRecords("old", "same", strings.Repeat("x", 1<<20+1), "same"),
		"t:a.diskqueue.meta.dat":   "1\n0,33\n0,67\n",
		"t:b.diskqueue.000000.dat": nsqdRecords("b1"),
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(data), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	b.run("import-nsq --http HTTP --dry-run "+dir, "", 1, "problem: t.diskqueue.000000.dat, offset 34: the file ends in the middle")
	b.run("import-nsq --http HTTP --topic other "+dir, "", 64, `no topic "other"`)
	b.run("import-nsq --http HTTP "+dir, "", 1, "offset 67: the broker refused a message of 1048577 bytes")
	b.run("import-nsq --http HTTP --json "+dir, "", 1, `"status":"incomplete","dry_run":false,"messages":4,"already_imported":4`)
	b.run("stat -nsqd-http-address HTTP -topic t -channel b -count 1 -interval 1ms -json", "", 0, `"message_count":1,"client_count":0,"paused":true`)
	b.run("topic unpause t --http HTTP", "", 0, "")
	b.run("channel unpause t b --http HTTP", "", 0, "")
	b.run("pub -nsqd-tcp-address TCP -topic t", "new", 0, "")
	b.wantTail("a", "same", "same", "both", "new")
	b.wantTail("b", "b1", "both", "new")
}

func TestTLSOptionsOfGoNSQApplyToTheDirectories(t *testing.T) {
	directory := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = io.WriteString(w, `{"topics": ["orders"]}`)
	}))
	defer directory.Close()
	f := toolFlags{
		lookupds: []string{directory.URL}, options: []string{"tls_v1", "tls_insecure_skip_verify"},
		connectTimeout: time.Minute, requestTimeout: time.Minute,
	}
	if _, err := f.config("tail"); err != nil {
		t.Fatal(err)
	}
	source, err := f.source()
	if err != nil {
		t.Fatal(err)
	}
	var listing struct{ Topics []string }
	if err := source.Get(t.Context(), directory.URL, "/topics", nil, &listing); err != nil || len(listing.Topics) != 1 {
		t.Errorf("the directory's listing is %v, with the error %v", listing, err)
	}
}
