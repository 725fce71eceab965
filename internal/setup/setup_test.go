package setup

import (
	"errors"
	"strings"
	"testing"
)

func FuzzParse(f *testing.F) {
	f.Add("broker-1 exited")
	f.Add("its log ends:\n    hint: try again")
	f.Fuzz(func(t *testing.T, text string) {
		if _, marked := Parse(text); marked {
			return
		}
		cause := errors.New(text + ".")
		err := Error(Application, Error(Target, cause, "Correct it."), "Other advice.")
		for _, lineEnd := range []string{"\n", "; "} {
			want := Problem{Target, strings.ReplaceAll(cause.Error(), "\n", lineEnd), "Correct it."}
			if got, _ := Parse("start: " + strings.ReplaceAll(err.Error(), "\n", lineEnd)); got != want || !errors.Is(err, cause) {
				t.Errorf("got %q, want %q", got, want)
			}
		}
	})
}
