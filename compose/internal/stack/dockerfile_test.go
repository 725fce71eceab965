package stack

import (
	"fmt"
	"strings"
	"testing"
)

// describeStage lists what is known of the stage that a Dockerfile builds, without empty parts.
func describeStage(text, target string) string {
	service := Service{Build: object{"context": "/context", "dockerfile_inline": text, "target": target, "args": object{"GIVEN": "8"}}}
	s := service.lastStage()
	parts := []string{s.base}
	add := func(name string, value any, present bool) {
		if present {
			parts = append(parts, fmt.Sprintf("%s %q", name, value))
		}
	}
	add("env", s.env, len(s.env) > 0)
	add("entrypoint", s.Entrypoint, s.Entrypoint != nil)
	add("command", s.Command, s.Command != nil)
	add("ports", s.Ports, len(s.Ports) > 0)
	for _, m := range s.copies {
		add(m.Type, []string{m.Source, m.Target}, true)
	}
	return strings.Join(parts, "; ")
}

const stages = "FROM redis AS base\nENV A=1\nFROM base AS Test\nENV B=2\nFROM nats\nFROM base\nEXPOSE 1"

var dockerfiles = []struct{ name, text, target, want string }{
	{"arguments", "ARG NAME=redis GIVEN=7\nFROM --platform=linux $NAME:${GIVEN}-${OS:-alpine}", "", `redis:8-alpine`},
	{"variables", "from a\nENV A=1 B=\"x \\\"y\\\"\"\nENV A=2 C=$A\nENV D two words", "", `a; env map["A":"2" "B":"x \"y\"" "C":"1" "D":"two words"]`},
	{"commands", "FROM a\nENTRYPOINT [\"b\", \"$C\"]\nCMD d $E", "", `a; entrypoint ["b" "$C"]; command ["/bin/sh" "-c" "d $E"]`},
	{"an emptied entry point", "FROM a\nENTRYPOINT []", "", `a; entrypoint []`},
	{"continued lines", "FROM a\nEXPOSE 1 \\\n# comment\n  $GIVEN/tcp", "", `a; ports ["1" "8/tcp"]`},
	{"copies", "FROM a\nWORKDIR /app\nCOPY --chown=1 b c\nCOPY --from=x d e", "", `a; bind ["/context/b" "/app/c"]`},
	{"the last stage", stages, "", `redis; env map["A":"1"]; ports ["1"]`},
	{"a target", stages, "base", `redis; env map["A":"1"]`},
	{"a target in another case", stages, "test", `redis; env map["A":"1" "B":"2"]`},
	{"a script in a heredoc", "FROM a\nRUN python3 <<END\nfrom os import path\nenv = 1\nEND\nEXPOSE 1", "", `a; ports ["1"]`},
	{"a file in a heredoc", "FROM a\nCOPY <<-END /b.conf\n\tport \"$GIVEN\"\n\tEND", "", `a; content ["port \"8\"\n" "/b.conf"]`},
	{"a quoted heredoc", "FROM a\nCOPY <<'b.sh' /bin/\necho $GIVEN\nb.sh", "", `a; content ["echo $GIVEN\n" "/bin/b.sh"]`},
	{"a copy in JSON", "FROM a\nCOPY [\"b c\", \"/d\"]", "", `a; bind ["/context/b c" "/d"]`},
	{"another escape character", "# escape=`\nFROM a\nENV A=b\\c `\n  D=e", "", `a; env map["A":"b\\c" "D":"e"]`},
	{"quoted dollars", "FROM a\nENV A='$GIVEN' B=\\$GIVEN C=d\\ e", "", `a; env map["A":"$GIVEN" "B":"$GIVEN" "C":"d e"]`},
	{"a value with spaces", "FROM a\nENV A=\"-b -c=d\"\nENV E=$A", "", `a; env map["A":"-b -c=d" "E":"-b -c=d"]`},
	{"a byte order mark", "\uFEFFFROM a\r\nCMD b\r\n", "", `a; command ["/bin/sh" "-c" "b"]`},
	{"a variable that outgrows the limit", "FROM a\nENV A=x\n" + strings.Repeat("ENV A=$A$A\n", 40), "", `a; env map["A":""]`},
	{"an invalid file", "FROM a\nRUN <<END", "", ``},
}

func TestReadingADockerfile(t *testing.T) {
	for _, c := range dockerfiles {
		if got := describeStage(c.text, c.target); got != c.want {
			t.Errorf("%s: got %.200s, want %s", c.name, got, c.want)
		}
	}
}

func FuzzDockerfile(f *testing.F) {
	for _, c := range dockerfiles {
		f.Add(c.text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		service := Service{Build: object{"dockerfile_inline": text}}
		if service.lastStage().env == nil {
			t.Error("the service's variables cannot be added to the stage's")
		}
	})
}
