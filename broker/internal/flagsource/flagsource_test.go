package flagsource

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/spf13/pflag"

	"pestle/internal/secret"
)

func testFlags() *pflag.FlagSet {
	flags := pflag.NewFlagSet("test", pflag.ContinueOnError)
	flags.String(FileFlag, "", "")
	flags.Bool("version", false, "")
	flags.Bool("plant", false, "")
	flags.String("data-path", ".", "")
	flags.String("log-level", "info", "")
	flags.Int64("max-rdy-count", 2500, "")
	flags.Uint8("level", 0, "")
	flags.Int("broadcast-tcp-port", 0, "")
	flags.Bool("snappy", true, "")
	flags.Duration("msg-timeout", time.Minute, "")
	flags.StringArray("lookupd-tcp-address", nil, "")
	flags.Float64Slice("percentile", nil, "")
	SetKey(flags, "lookupd-tcp-address", "nsqlookupd_tcp_addresses")
	CommandLineOnly(flags, "version", "plant")
	return flags
}

// load loads a file named a.cfg with the given text. The variables and the arguments are
// separated by spaces.
func load(t *testing.T, file, environment, args string) (*Settings, error) {
	t.Helper()
	t.Chdir(t.TempDir())
	writeFile(t, cmp.Or(file, "# no settings"))
	flags := testFlags()
	if err := flags.Parse(strings.Fields(args)); err != nil {
		t.Fatal(err)
	}
	return Load(flags, append(strings.Split(environment, " "), "PESTLE_CONFIG=a.cfg"))
}

func writeFile(t *testing.T, text string) {
	t.Helper()
	if err := os.WriteFile("a.cfg", []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

// changed lists the flags that were set, and their values.
func changed(s *Settings) string {
	var list []string
	s.flags.VisitAll(func(flag *pflag.Flag) {
		if flag.Changed && flag.Name != FileFlag {
			list = append(list, fmt.Sprintf("%s=%v", flag.Name, Value(flag)))
		}
	})
	return strings.Join(list, " ")
}

func TestValuesAndPrecedence(t *testing.T) {
	for _, test := range []struct{ name, file, environment, args, want string }{
		{"nothing", "# a comment\n", "", "", ""},
		{"file", "max_rdy_count = 1_000\nsnappy = false\nmsg_timeout = '5s'", "", "", "max-rdy-count=1000 msg-timeout=5s snappy=false"},
		{"everything in quotes", `max_rdy_count = "7"` + "\n" + `"snappy" = "false"`, "", "", "max-rdy-count=7 snappy=false"},
		{"a number is a duration in milliseconds", "msg_timeout = 1500", "", "", "msg-timeout=1.5s"},
		{"the name of the flag as key", `lookupd-tcp-address = "a:1, b:2"`, "", "", "lookupd-tcp-address=[a:1 b:2]"},
		{"lists", "nsqlookupd_tcp_addresses = [\n'a:1', # first\n'b:2',\n]\npercentile = [1, 0.99]", "", "", "lookupd-tcp-address=[a:1 b:2] percentile=[1 0.99]"},
		{"empty values", "nsqlookupd_tcp_addresses = []\nmsg_timeout = ''\ndata_path = ''", "", "", "data-path="},
		{"Windows", "\ufeffmax_rdy_count = 7\r\nsnappy = false\r\n", "PESTLE_MSG_TIMEOUT=1s\r", "", "max-rdy-count=7 msg-timeout=1s snappy=false"},
		{"environment over file", "max_rdy_count = 1", "PESTLE_MAX_RDY_COUNT=2", "", "max-rdy-count=2"},
		{"flag over both", "max_rdy_count = 1", "PESTLE_MAX_RDY_COUNT=2", "--max-rdy-count=2500", "max-rdy-count=2500"},
		{"an empty variable is not set", "max_rdy_count = 1", "PESTLE_MAX_RDY_COUNT=", "", "max-rdy-count=1"},
		{"a list has one origin", "nsqlookupd_tcp_addresses = ['a:1']", "PESTLE_NSQLOOKUPD_TCP_ADDRESSES=b:2,c:3", "", "lookupd-tcp-address=[b:2 c:3]"},
		{"other commands' variables", "", "PESTLE_VERSION=1.2.3 PESTLE_TOKEN=x PESTLE_STATE=/run PESTLE_TEST_INTEGRATION=1", "", ""},
		{"Kubernetes", "", "PESTLE_PORT=tcp://10.0.0.1:4150 PESTLE_SERVICE_HOST=10.0.0.1 PESTLE_SERVICE_PORT_HTTP=4151 PESTLE_PORT_4150_TCP_PORT=4150 " +
			"PESTLE_PEERS_SERVICE_PORT=4160 PESTLE_BROADCAST_TCP_PORT=tcp://10.0.0.2:4150", "", ""},
		{"a port is no link", "", "PESTLE_BROADCAST_TCP_PORT=14150", "", "broadcast-tcp-port=14150"},
		{"under the harness", "snappy = false", "PESTLE_IGNORE_ENVIRONMENT=1 PESTLE_MAX_RDY_COUNT=2", "", ""},
	} {
		t.Run(test.name, func(t *testing.T) {
			s, err := load(t, test.file, test.environment, test.args)
			if err != nil || s.Warnings != nil {
				t.Fatal(err, s.Warnings)
			}
			if got := changed(s); got != test.want {
				t.Errorf("got %q, want %q", got, test.want)
			}
		})
	}
}

func TestProblemsNameTheirPlaceAndRemedy(t *testing.T) {
	for _, test := range []struct{ file, environment, want string }{
		{"\nmax_rdy_cuont = 1", "", `a.cfg:2: unknown key "max_rdy_cuont"; did you mean "max_rdy_count"?`},
		{"MAX_RDY_COUNT = 1", "", `did you mean "max_rdy_count"?`},
		{"colour.of.sky = 1", "", `a.cfg:1: unknown key "colour.of.sky"; remove it`},
		{"[nsqd]\nsnappy = true", "", "a.cfg:1: the file cannot have sections; remove the line [nsqd]"},
		{"config = 'b.cfg'", "", "a.cfg:1: config cannot be set in the file; give --config on the command line"},
		{"snappy = true\n\nsnappy = false", "", "a.cfg:3: snappy is already set at a.cfg:1"},
		{"lookupd_tcp_address = 'a:1'\nnsqlookupd_tcp_addresses = []", "", "a.cfg:2: nsqlookupd_tcp_addresses is already set at a.cfg:1"},
		{"max_rdy_count = '1MB'", "", `a.cfg:1: max_rdy_count is "1MB"; it must be a whole number without a unit`},
		{"max_rdy_count = 1.5", "", "it must be a whole number"},
		{"max_rdy_count = 010", "", "a.cfg:1: the file is not valid TOML"},
		{"level = 256", "", `level is "256"; that is out of range`},
		{"snappy = 'yes'", "", "it must be true or false"},
		{"msg_timeout = '60'", "", `it must be a duration with a unit`},
		{"data_path = ['a']", "", "a.cfg:1: data_path is a list; it must be a single value"},
		{"percentile = [[1]]", "", "percentile has a table or a nested list"},
		{"snappy = true\nmsg_timeout = 60s\nlevel = 1\n", "", "a.cfg:2: the file is not valid TOML"},
		{"snappy = true\ndata_path = \"a\nlevel = 1\n", "", "a.cfg:2: the file is not valid TOML"},
		{"snappy = true\npercentile = [1,\n", "", "a.cfg:2: the file is not valid TOML"},
		{"data_path: /var/lib", "", "each line must be key = value"},
		{"data_path = “a”", "", "replace the typographic quotes"},
		{"data_path\u00a0= 'a'", "", "invisible character"},
		{`data_path = "C:\data"`, "", "in single quotes"},
		{strings.Repeat("x = 1\n", 100), "", "a.cfg: the rest of the file was not checked"},
		{strings.Repeat("#", maxFileSize+1), "", "a.cfg has more than 1048576 bytes (--config comes from PESTLE_CONFIG)"},
		{"", "PESTLE_MSG_TIMEOUT=60", `the environment variable PESTLE_MSG_TIMEOUT is "60"; it must be a duration`},
		{"", "PESTLE_LOOKUPD_TCP_ADDRESS=a:1 PESTLE_NSQLOOKUPD_TCP_ADDRESSES=b:2", "both set --lookupd-tcp-address"},
	} {
		if _, err := load(t, test.file, test.environment, ""); err == nil || !strings.Contains(err.Error(), test.want) {
			t.Errorf("%.40q %s: error %v, want %q", test.file, test.environment, err, test.want)
		}
	}
}

func TestUnusedVariablesAreWarnings(t *testing.T) {
	s, err := load(t, "", "PESTLE_MAX_READY_COUNT=7 PESTLE_PLANT=true", "")
	want := []string{
		`the environment variable PESTLE_MAX_READY_COUNT is not a setting and has no effect; did you mean "PESTLE_MAX_RDY_COUNT"?`,
		"the environment variable PESTLE_PLANT has no effect; give --plant on the command line",
	}
	if err != nil || !slices.Equal(s.Warnings, want) || changed(s) != "" {
		t.Errorf("error %v, warnings %q, set %q", err, s.Warnings, changed(s))
	}
}

func TestExplainNamesOrigins(t *testing.T) {
	s, _ := load(t, "\nlevel = 1", "PESTLE_SNAPPY=false", "--data-path=x")
	got := s.Explain(errors.New("--level needs --snappy, --data-path and --msg-timeout; remove --level")).Error()
	if want := "--level (--level comes from a.cfg:2; --snappy comes from PESTLE_SNAPPY)"; !strings.HasSuffix(got, want) {
		t.Errorf("got %q, want the ending %q", got, want)
	}
}

func TestPrintedSettingsLoadAgain(t *testing.T) {
	s, err := load(t, `data_path = "a \"b\" \\ \n é"`+"\npercentile = [1, 0.5]", "PESTLE_MSG_TIMEOUT=90s",
		"--snappy=false --lookupd-tcp-address=a:1 --lookupd-tcp-address=https://me:secret@h/auth?key=secret")
	var out strings.Builder
	if err := errors.Join(err, s.Print(&out)); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{`msg_timeout = "1m30s"  # from PESTLE_MSG_TIMEOUT`, "percentile = [1.0, 0.5]  # from a.cfg:2", "\n# max_rdy_count = 2500\n", `"https://xxxxx@h/auth?xxxxx"`} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("%q is missing in:\n%s", want, &out)
		}
	}
	again, err := load(t, out.String(), "", "")
	if err != nil || changed(again) != changed(s) {
		t.Errorf("error %v; got %q, want %q", err, changed(again), changed(s))
	}
}

func TestPasswordsAreHidden(t *testing.T) {
	for text, want := range map[string]string{
		"me:secret@h:1":           "xxxxx@h:1",
		"http://me:se/c@ret@h/a":  "http://xxxxx@h/a",
		"http://me:sec?ret@h/a":   "http://xxxxx",
		"http://h/a?k=me@secret":  "http://xxxxx",
		"/var/lib/pestle@1/a?b:c": "/var/lib/pestle@1/a?b:c",
	} {
		if got := secret.HideInValue(text); got != want {
			t.Errorf("%s became %s, want %s", text, got, want)
		}
	}
}

func TestEmptyFileIsRefused(t *testing.T) {
	for _, text := range []string{"\n", "\ufeff \r\n"} {
		if _, err := load(t, text, "", ""); err == nil || !strings.Contains(err.Error(), "is empty") {
			t.Errorf("%q: got %v", text, err)
		}
	}
}

func TestReread(t *testing.T) {
	s, _ := load(t, "log_level = 'warn'\nlevel = 1\nsnappy = false\nmax_rdy_count = 1", "PESTLE_MAX_RDY_COUNT=3", "")
	for file, want := range map[string]string{
		"log_level = 'debug'\nlevel = 1\nsnappy = false\nmax_rdy_count = 2": "debug [] <nil>",
		"level = 2": "info [level snappy] <nil>",
		"levle = 2": ` [] a.cfg:1: unknown key "levle"; did you mean "level"?`, //nolint:misspell // the typo is the input
	} {
		writeFile(t, file)
		value, keys, err := s.Reread("log-level")
		if got := fmt.Sprintf("%s %v %v", value, keys, err); got != want {
			t.Errorf("%q: got %q, want %q", file, got, want)
		}
	}
}

// FuzzFile checks that any file is read in bounded memory, and that what is accepted is
// printed in a form that loads again.
func FuzzFile(f *testing.F) {
	f.Add("max_rdy_count = 0x10\nmsg_timeout = 5\ndata_path = '''a\nb'''\npercentile = [1e-2, 1]\nnsqlookupd_tcp_addresses = 'a,b'")
	f.Add("[a.b]\nc = {d = [1979-05-27]}\n\"\" = \"\\u00e9")
	apply := func(text string) (*Settings, error) {
		s, _ := Load(testFlags(), nil)
		entries, err := s.parse("a.cfg", []byte(text))
		for _, e := range entries {
			err = errors.Join(err, s.setFromFile(e))
		}
		return s, err
	}
	f.Fuzz(func(t *testing.T, text string) {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		s, err := apply(text)
		runtime.ReadMemStats(&after)
		if used := after.TotalAlloc - before.TotalAlloc; used > 64<<20+8192*uint64(len(text)) {
			t.Fatalf("%d bytes were allocated for a file of %d", used, len(text))
		}
		if err != nil {
			return
		}
		var out strings.Builder
		if err := s.Print(&out); err != nil {
			t.Fatal(err)
		}
		if again, err := apply(out.String()); err != nil || changed(again) != changed(s) {
			t.Fatalf("error %v; got %q, want %q from:\n%s", err, changed(again), changed(s), &out)
		}
	})
}
