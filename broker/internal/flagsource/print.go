package flagsource

import (
	"fmt"
	"io"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/spf13/pflag"

	"pestle/internal/secret"
)

// Print writes the settings as a file that Load accepts, with the origin of each in a
// comment. Defaults are commented out, because a command may treat a flag that is not given
// differently from one that has its default value. Passwords are replaced.
func (s *Settings) Print(w io.Writer) error {
	var set, defaults strings.Builder
	s.flags.VisitAll(func(flag *pflag.Flag) {
		switch origin := s.origins[flag.Name]; {
		case !InFile(flag):
		case origin != "":
			quoted := quote(origin) // a file name can contain a line break
			fmt.Fprintf(&set, "%s = %s  # from %s\n", Key(flag), literal(Value(flag)), quoted[1:len(quoted)-1])
		case !flag.Hidden:
			fmt.Fprintf(&defaults, "# %s = %s\n", Key(flag), literal(Value(flag)))
		}
	})
	if set.Len() > 0 {
		set.WriteString("\n")
	}
	_, err := fmt.Fprintf(w, "%s## Defaults:\n%s", &set, &defaults)
	return err
}

// Value returns the value of a flag as a bool, an int64, a float64, a time.Duration, a string
// or a slice of these. Passwords are replaced.
func Value(flag *pflag.Flag) any {
	kind := flag.Value.Type()
	if given := flag.Annotations[valueType]; given != nil {
		kind = given[0]
	}
	list, ok := flag.Value.(pflag.SliceValue)
	if !ok {
		return typed(kind, flag.Value.String())
	}
	items := []any{}
	for _, item := range list.GetSlice() {
		items = append(items, typed(kind, item))
	}
	return items
}

func typed(kind, text string) any {
	if b, err := strconv.ParseBool(text); err == nil && kind == "bool" {
		return b
	}
	if d, err := time.ParseDuration(text); err == nil && kind == "duration" {
		return d
	}
	if f, err := strconv.ParseFloat(text, 64); err == nil && strings.HasPrefix(kind, "float") && f-f == 0 { // finite
		return f
	}
	if n, err := strconv.ParseInt(text, 10, 64); err == nil && isNumber(kind) {
		return n
	}
	return secret.HideInValue(text)
}

// literal formats a result of Value as TOML.
func literal(value any) string {
	switch value := value.(type) {
	case string:
		return quote(value)
	case time.Duration:
		return quote(value.String())
	case float64:
		text := strconv.FormatFloat(value, 'f', -1, 64)
		if !strings.Contains(text, ".") {
			text += ".0"
		}
		return text
	case []any:
		items := make([]string, len(value))
		for i, item := range value {
			items[i] = literal(item)
		}
		return "[" + strings.Join(items, ", ") + "]"
	}
	return fmt.Sprint(value)
}

// quote returns a TOML string, which has fewer escapes than a Go string.
func quote(text string) string {
	var b strings.Builder
	for _, r := range text {
		switch {
		case r == '"' || r == '\\':
			b.WriteString(`\` + string(r))
		case unicode.IsControl(r):
			fmt.Fprintf(&b, `\u%04X`, r)
		default:
			b.WriteRune(r)
		}
	}
	return `"` + b.String() + `"`
}
