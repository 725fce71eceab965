package images

import (
	"fmt"
	"strings"
	"testing"
)

func shell(script string) Container {
	return Container{Command: []string{"tini", "--", "/bin/sh", "-ec", script}, Env: map[string]string{"A": "one"}, Files: func() []File {
		return []File{{Path: "/secret", Text: "two\n"}, {Path: "/again.sh", Text: script}}
	}}
}

func TestCommands(t *testing.T) {
	for script, want := range map[string]string{
		`a "$A b" '$A' ${B:-c} # d`:         `[["a" "one b" "$A" "c"]]`,
		"X=1\na && exec gosu me b \\\n --c": `[["a"] ["b" "--c"]]`,
		`a --p="$(cat /secret)" x\;y`:       `[["a" "--p=two" "x;y"]]`,
		"/again.sh":                         `[["/again.sh"]]`,
		"bash":                              `[["bash"]]`,
	} {
		if got := fmt.Sprintf("%q", shell(script).commands()); got != want {
			t.Errorf("%s: got %s, want %s", script, got, want)
		}
	}
}

func FuzzSyntax(f *testing.F) {
	f.Add(`a "$A\"" 'b' --c=$(cat /secret); /again.sh "$@"`)
	f.Add("a { b: [1, {c=$A}] } // d\ne f")
	f.Fuzz(func(t *testing.T, text string) {
		natsConfig(text, nil).addLines(text).addFlags(strings.Fields(shell(text).script()))
		if strings.ContainsAny(text, `'\`) {
			return
		}
		if got := shell("").split("a '" + text + "'"); len(got) != 1 || got[0][1] != text {
			t.Errorf("a quoted word became %q", got)
		}
		if got := natsConfig("a { b: '"+text+"' }", nil).get("a.b"); got != text {
			t.Errorf("a quoted value became %q", got)
		}
	})
}
