package images

import (
	"fmt"
	"strings"
	"testing"
	"unicode/utf8"
)

func shell(script string) Container {
	return Container{Command: []string{"tini", "--", "/bin/sh", "-ec", script}, Env: map[string]string{"A": "one", "NUL": "\x00"}, Files: func() []File {
		return []File{{Path: "/secret", Text: "two\n"}, {Path: "/again.sh", Text: script}, {Path: "/wrap.sh", Text: `exec "$@"`}}
	}}
}

func TestCommands(t *testing.T) {
	for script, want := range map[string]string{
		`a "$A b" '$A' ${B:-c} # d`:         `[["a" "one b" "$A" "c"]]`,
		"X=1\na && exec gosu me b \\\n --c": `[["a"] ["b" "--c"]]`,
		`a --p="$(cat /secret)" x\;y`:       `[["a" "--p=two" "x;y"]]`,
		"/again.sh":                         `[["/again.sh"]]`,
		"bash":                              `[["bash"]]`,

		// Words
		`a <(b) ${NUL@Q} $((1/0))`:                        `[["a" "<(b)" "" ""]]`,
		`a $(<"/secret") $(hostname -i) $B ~root {b,c} *`: `[["a" "two" "$(hostname -i)" "" "~root" "{b,c}" "*"]]`,
		"a `cat /secret` $(b $(c); d)":                    `[["a" "two" "$(b $(c); d)"]]`,
		`a ${B-c} ${B:=d} ${A%e} e${B:?f} $((1+2))`:       `[["a" "c" "d" "on" "e" "3"]]`,
		`a "\$A" "$(b "c d")"`:                            `[["a" "$A" "$(b \"c d\")"]]`,
		`export B="$A" C`:                                 `[["export" "B=one" "C"]]`,
		`/wrap.sh a "it's $A" '$A'`:                       `[["a" "it's one" "$A"]]`,

		// Structure
		"# caf\xe9\na":       `[["a"]]`,
		"a --b >/log 2>&1 &": `[["a" "--b"]]`,
		"X=1 Y=$(b)\na":      `[["a"]]`,
		"until a; do b; done; if c; then (d); fi": `[["a"] ["b"] ["c"] ["d"]]`,
		"case $A in one) a;; *) b;; esac":         `[["a"] ["b"]]`,
		"a\r\nb\r\n":                              `[["a"] ["b"]]`,
		"a\nb )\nc":                               `[["a"]]`,

		// Heredocs
		"cat >/f <<END\nit's no command\nEND\na 'b'": `[["cat"] ["a" "b"]]`,
		"bash -e <<END\na $A\nEND":                   `[["a" "one"]]`,
	} {
		if got := fmt.Sprintf("%q", shell(script).commands()); got != want {
			t.Errorf("%s: got %s, want %s", script, got, want)
		}
	}
}

func TestAScriptShowsItsHeredocs(t *testing.T) {
	for script, want := range map[string]string{
		"cat <<END; a\nb = \"$A\"\nEND": "cat\nb = \"one\"\na\n",
		"cat <<'END'\nb = \\$A\nEND":    "cat\nb = \\$A\n",
	} {
		if got := shell(script).script(); got != want {
			t.Errorf("%q: got %q, want %q", script, got, want)
		}
	}
}

func FuzzSyntax(f *testing.F) {
	f.Add(`a "$A\"" 'b' --c=$(cat /secret); /again.sh "$@"`)
	f.Add("export A=${B:=$((1/2))} C; if d; then sh <<END\n`e` ${A[0]:1:2} ${A/b/c}\nEND\nfi")
	f.Add("\"0\"&0\xff")
	f.Add("a { b: [1, {c=$A}] } // d\ne f")
	f.Fuzz(func(t *testing.T, text string) {
		natsConfig(text, nil).addLines(text).addFlags(strings.Fields(shell(text).script()))
		if strings.ContainsAny(text, "'\\\x00\r") || !utf8.ValidString(text) { // the shell parser drops or refuses some bytes
			return
		}
		if got := shell("").split("a '" + text + "'"); len(got) != 1 || got[0].words[1] != text {
			t.Errorf("a quoted word became %+v", got)
		}
		if got := natsConfig("a { b: '"+text+"' }", nil).get("a.b"); got != text {
			t.Errorf("a quoted value became %q", got)
		}
	})
}
