package form

import (
	"fmt"
	"runtime"
	"strings"
	"testing"

	"pestle/internal/textfile/texttest"
)

func testTable() Table {
	return Table{
		{Path: "name", Shape: Slug, Required: true},
		{Path: "about", Shape: Text, Hi: 20},
		{Path: "run", Shape: Command, Hi: 5},
		{Path: "limits", Shape: Map},
		{Path: "limits.for", Shape: Duration, Hi: Hour},
		{Path: "steps", Shape: List, Hi: 10},
		{Path: "steps[].for", Shape: Duration, Hi: Hour},
		{Path: "steps[].times", Shape: Number, Hi: 9},
		{Path: "steps[].note", Shape: Text, Hi: 20},
	}
}

// flow formats a tree on one line, without its x- extension keys.
func flow(n *Node) string {
	var parts []string
	for _, item := range n.items {
		parts = append(parts, flow(item))
	}
	for _, e := range n.keys {
		if !strings.HasPrefix(e.name, extensionPrefix) {
			parts = append(parts, e.name+": "+flow(e.value))
		}
	}
	switch n.kind {
	case sequence:
		return "[" + strings.Join(parts, ", ") + "]"
	case mapping:
		return "{" + strings.Join(parts, ", ") + "}"
	}
	return n.text
}

func TestParseReadsEveryFormAlike(t *testing.T) {
	const plain = "{a: 1, b: [2]}"
	for source, want := range map[string]string{
		"a: 1\nb: [2]\n": plain,
		"\n \u00a0\n\t\na: 1 # c\n\t\n  \t# c\nb:\n\t\n- 2\n\t": plain,
		"---\na: 1\nb: [2]\n---\n":                              plain,
		"---\n# c\n---\na: 1\nb: [2]\n...\n--- # c\n":           plain,
		"# c\n%YAML 1.2\n---\na: 1\nb: [2]\n...\n":              plain,
		"%YAML 1.1\n---\na: !!int 1\nb: !!seq [2]\n":            plain,
		"{\n\t\"a\": 1,\n\t\"b\":[2]\n}\n":                      plain,
		"a:\t1\nb: [\n2,\n]\n":                                  plain,
		"a: 1 # \x1b \u2028 c: 3\nb: [2]\n":                     plain,

		"a: '1'\n  \t# c\nb: [2]\n \t# c\n":                plain,
		`{"\ud83d\ude00": "\\\uD83D\uDE00\ud83d\ude00"}`:   `{😀: \😀😀}`,
		`[\ud83d\ude00, '\ud83d\ude00', "\\ud83d\\ude00"]`: `[\ud83d\ude00, \ud83d\ude00, \ud83d\ude00]`,
		"a: |\n  \\ud83d\\ude00\n":                         `{a: \ud83d\ude00}`,
		"a: |\n  b\n  \t# c\n":                             "{a: b\n\t# c}",

		"a: &x 1\nb: [*x]\n":                                     "{a: 1, b: [1]}",
		"a: &x 1\nb: &x 2\nc: *x\n":                              "{a: 1, b: 2, c: 2}",
		"x-d: &d {a: 1, b: 2}\nb: 3\n<<: *d\n":                   "{b: 3, a: 1}",
		"x-d: &d {a: 1, b: 2}\n<<: *d\nb: 3\n":                   "{b: 3, a: 1}",
		"x-d: [&d {a: 1}, &e {a: 2, b: 2}]\n<<: [*d, *e]\n":      "{a: 1, b: 2}",
		"x-d: &d {a: 1}\nx-e: &e {<<: *d, b: 2}\nc: {<<: *e}\n":  "{c: {b: 2, a: 1}}",
		"x-d: &d {m: {a: 1, b: 2}}\n<<: *d\nm: {a: 3}\n":         "{m: {a: 3}}",
		"<<: {a: 1}\n\"<<\": 2\n":                                "{<<: 2, a: 1}",
		"a: |\n  one\n\n  two\nb: >-\n  one\n  two\nc: x\n  y\n": "{a: one\n\ntwo, b: one two, c: x y}",
	} {
		for name, form := range texttest.Forms(source) {
			if root, err := Parse([]byte(form), In("f")); err != nil {
				t.Errorf("%q, %s: %v", source, name, err)
			} else if got := flow(root); got != want {
				t.Errorf("%q, %s: got %q, want %q", source, name, got, want)
			}
		}
	}
}

func TestErrorsNameThePlaceAndTheCause(t *testing.T) {
	const head = "# one\n---\n\nname: a # four\n" // the mistakes start in line 5
	for source, want := range map[string]string{
		"---\n---\n":                                            "1:1: the input is empty",
		"# c\nname:\n":                                          `2:1: key "name" is required and has no value`,
		"name: " + strings.Repeat("a", 65):                      "1:7: name is too long",
		head + "about: \"a\\eb\"\n":                             "5:8: about contains the control character U+001B",
		head + "about: é\x1bb\n":                                "5:9: the control character U+001B is not allowed",
		head + "about: |\n  a\n  b\x00\n":                       "7:4: a zero byte shows that the file is not UTF-8 text",
		head + "\x1a\n":                                         "5:1: the control character U+001A is not allowed",
		head + "about: ''\n":                                    "5:8: about is empty",
		head + "about: |\n  ten bytes.\n  ten bytes.\n":         "5:8: about is too long: it has 21 bytes, and at most 20 are allowed",
		head + "about: |\n  a\n\n  b\nrun: 1\n":                 "9:6: run is",
		head + "steps: [{note: é😀, times: x}]\n":                "5:27: steps.0.times is",
		head + "limits:\n\tfor: 1s\n":                           "6:1: a tab is used for indentation",
		head + "steps:\n  - for: 1s\n\ttimes: 1\n":              "7:1: a tab is used for indentation",
		head + "limits:\n\u00a0\u00a0for: 1s\n":                 "6:1: the special space U+00A0 is used for indentation",
		head + "about\nrun: [a]\n":                              `5:1: invalid YAML: this line is not of the form "key: value"`,
		head + "about: 'a\nrun: [a]\n":                          "5:8: invalid YAML: this quote is never closed",
		head + "about: a: b\n":                                  `5:9: invalid YAML: mapping values are not allowed in this context; check the indentation, and quote`,
		head + "limits: {for:1s}\n":                             `5:10: unknown key "for:1s" in limits; put a space after the colon`,
		head + "limits.for: 1s\n":                               `5:1: unknown key "limits.for" in the file; in a file, write nested keys`,
		head + "steps:\n  -\n":                                  "6:4: steps.0 is empty",
		head + "---\n---\nname: b\n":                            "7:1: a second YAML document",
		head + "about: !env A\n":                                `5:8: the tag "!env" is not supported`,
		head + `steps: [{note: "\ud83d\ude00", times: x}]`:      "5:39: steps.0.times is",
		head + "about:\u00a0a\nrun: [a]\n":                      "5:7: the special space U+00A0 follows a key",
		"```yaml\n" + head:                                      "1:1: invalid YAML: this line is a Markdown code fence",
		head + "run: [a]# c\n":                                  "5:9: invalid YAML",
		head + "run: [cat, -]\n":                                "5:12: invalid YAML",
		head + "steps: [{note:[a]}]\n":                          "5:15: invalid YAML",
		head + "about: *a\n":                                    `5:8: the alias "*a" has no anchor`,
		head + "run: &a [*a]\n":                                 `5:10: the alias "*a" is inside its own anchor`,
		head + "limits: &a {<<: *a}\n":                          `5:17: the alias "*a" is inside its own anchor`,
		head + "limits: {<<: 1s}\n":                             "5:14: the merge key << takes a mapping",
		head + "limits: {<<: {}, <<: {}}\n":                     "5:18: a mapping can have only one merge key",
		head + "shared: {a: &a 1s}\n":                           `5:1: unknown key "shared" in the file; to define anchors under a key of your own, start its name with "x-"`,
		head + "x-a: &a 2h\nlimits: {for: *a}\n":                "6:15: limits.for is 2h",
		head + "x-a: &a {for: 2h}\nlimits: {<<: *a}\n":          "5:15: limits.for is 2h",
		head + "x-a: &a {for: 1s, for: 2s}\nlimits: {<<: *a}\n": `5:19: key "for" appears twice`,
	} {
		for name, form := range texttest.Forms(source) {
			if _, err := Read("f", []byte(form), testTable(), "file"); err == nil || !strings.HasPrefix(err.Error(), "f:"+want) {
				t.Errorf("%q, %s:\n got %v\nwant f:%s", source, name, err, want)
				break
			}
		}
	}
}

func TestInvalidUTF8IsRefusedOutsideComments(t *testing.T) {
	if _, err := Read("f", []byte("name: a # caf\xe9\n"), testTable(), "file"); err != nil {
		t.Error(err)
	}
	_, err := Read("f", []byte("name: a\nabout: caf\xe9\n"), testTable(), "file")
	if want := "f:2:11: invalid UTF-8 (byte 0xE9); save the file as UTF-8"; err == nil || err.Error() != want {
		t.Errorf("got %v, want %s", err, want)
	}
}

func TestAFileThatIsNoTextIsNamed(t *testing.T) {
	for name, source := range map[string]string{
		"UTF-16LE without a byte order mark": "n\x00:\x00 \x00a\x00\n\x00",
		"UTF-16BE without a byte order mark": "\x00n\x00:\x00 \x00a\x00\n",
		"UTF-32":                             "\xff\xfe\x00\x00n\x00\x00\x00",
		"gzip":                               "\x1f\x8b\x08\x00",
	} {
		if _, err := Read("f", []byte(source), testTable(), "file"); err == nil || !strings.Contains(err.Error(), "save it as UTF-8") {
			t.Errorf("%s: got %v", name, err)
		}
	}
}

func TestMultiLineTextBecomesOneLine(t *testing.T) {
	for _, text := range []string{"|\n  one\n  two", "|+\n  one\n  two\n\n", ">\n  one\n\n  two", "one\n  two", `"one\r\ntwo"`} {
		v, err := Read("f", []byte("name: >+\n  a\n\nabout: "+text+"\n"), testTable(), "file")
		if err != nil || v.Text("about") != "one two" || v.Text("name") != "a" {
			t.Errorf("%q: got %v, %v", text, v.of, err)
		}
	}
}

func TestTextThatResemblesANumber(t *testing.T) {
	for text, isText := range map[string]bool{"12e45678": true, "1e3": true, "01234589": true, "2027-01-31": true, "no": true, "!!str 2.10": true, "2.10": false, "12": false, "true": false} {
		if _, err := Read("f", []byte("name: a\nabout: "+text), testTable(), "file"); (err == nil) != isText {
			t.Errorf("%s: error %v", text, err)
		}
	}
}

func TestOverrideChangesOneCopyOfAnAlias(t *testing.T) {
	root, err := Parse([]byte("a: &x {m: {n: 1}}\nb: *x\nc: {<<: *x}\n"), In("f"))
	if err == nil {
		err = Override(root, "b.m.n", &Node{text: "2"})
	}
	if want := "{a: {m: {n: 1}}, b: {m: {n: 2}}, c: {m: {n: 1}}}"; err != nil || flow(root) != want {
		t.Errorf("got %s, %v; want %s", flow(root), err, want)
	}
	if err := Override(root, "x-a.n", &Node{text: "2"}); err == nil {
		t.Error("an override of an ignored key was accepted")
	}
}

func TestLinesOfAnItem(t *testing.T) {
	const source = `name: a
x-a: &a {times: 1}
steps:
  - <<: *a
    note: |
      one

      two

  # about the next one
  - *a
  - {times: 2,
     for: 1s}
`
	for name, form := range texttest.Forms(source) {
		v, err := Read("f", []byte(form), testTable(), "file")
		got := fmt.Sprint(v.Lines("steps.0"), v.Lines("steps.1"), v.Lines("steps.2"), v.Where["steps.1"])
		if want := "{4 8} {11 11} {12 13}f:11:5"; err != nil || got != want {
			t.Errorf("%s: got %s, %v; want %s", name, got, err, want)
		}
	}
}

// fill repeats a part between a head and a tail, up to the size limit of a file.
func fill(head, part, tail string) string {
	return head + strings.Repeat(part, (1<<20-len(head)-len(tail))/len(part)) + tail
}

// numbered repeats format for i from 1 to n, with the arguments i and i-1.
func numbered(n int, format string) string {
	var b strings.Builder
	for i := 1; i <= n; i++ {
		fmt.Fprintf(&b, format, i, i-1)
	}
	return b.String()
}

// The test counts all allocations, including freed ones, so the memory bound does not
// depend on when the garbage collector runs.
func TestHostileInputIsRefusedCheaply(t *testing.T) {
	const deep, large = "nested more than 16 levels", "too large"
	for name, c := range map[string]struct{ source, want string }{
		"brackets":            {strings.Repeat("[", 50_000), deep},
		"braces":              {strings.Repeat("{a: ", 20_000), deep},
		"dashes":              {strings.Repeat("- ", 50_000), deep},
		"question marks":      {strings.Repeat("? ", 50_000), deep},
		"block and flow":      {strings.Repeat("- ", 10) + "[[[[[[[a]]]]]]]", deep},
		"a file of brackets":  {fill("", "[", ""), "nested too deeply"},
		"depth from aliases":  {"x-0: &a0 []\n" + numbered(20, "x-%[1]d: &a%[1]d [*a%[2]d]\n"), deep},
		"billion laughs":      {"x-0: &a0 a\n" + numbered(9, "x-%[1]d: &a%[1]d ["+strings.Repeat("*a%[2]d,", 10)+"]\n"), large},
		"doubling merges":     {"x-0: &a0 {}\n" + numbered(60, "x-%[1]d: &a%[1]d {<<: [*a%[2]d, *a%[2]d]}\n"), large},
		"a chain of merges":   {"x-0: &a0 {}\n" + numbered(5000, "x-%[1]d: &a%[1]d {<<: *a%[2]d, k%[1]d: 1}\n"), large},
		"copies of long text": {"x-0: &a " + strings.Repeat("a", 500_000) + "\nrun: [" + strings.Repeat("*a,", 1000) + "]", large},
		"a file of items":     {fill("run: [", "a,", "]"), large},
		"a file of anchors":   {fill("", "&a ", ""), large},
		"words and comments":  {fill("[", "a\n#\n", ""), large},
		"document ends":       {fill("[", "\n...", ""), large},
		"long tag prefixes":   {"%TAG !a! " + strings.Repeat("a", 500_000) + "\n---\n[" + strings.Repeat("!a!b c,", 1000) + "]", "%TAG"},
		"one long word":       {fill("name: ", "a", ""), "name is too long"},
	} {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		_, err := Read("f", []byte(c.source), testTable(), "file")
		runtime.ReadMemStats(&after)
		if err == nil || !strings.Contains(err.Error(), c.want) || len(err.Error()) > 300 {
			t.Errorf("%s: got %.300v, want %q", name, err, c.want)
		}
		if used := (after.TotalAlloc - before.TotalAlloc) >> 20; used > 150 {
			t.Errorf("%s: %d MiB were allocated", name, used)
		}
	}
}

// An error is one line with a position, and line endings never change the result.
func FuzzRead(f *testing.F) {
	for _, seed := range []string{
		"name: a\n---\n", "%YAML 1.2\n---\nname: a\nabout: |\n  b\n\t\n...\n", "x-a: &a {for: 1m30s}\nname: a\nsteps: [*a, {<<: [*a], times: 2}]\n",
		"? - ? [\n", "name: &a [*a]\n", "name: \"\\\n", "name: \xff\x00",
	} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, source string) {
		read := func(source string) string {
			v, err := Read("f", []byte(source), testTable(), "file")
			if err != nil && (!strings.HasPrefix(err.Error(), "f:") || strings.ContainsAny(err.Error(), "\r\n\x1b")) {
				t.Errorf("%q: error %q", source, err)
			}
			return fmt.Sprint(v.of, v.Where, err)
		}
		want := read(source)
		// Skip input that may start with a byte order mark.
		if source != "" && source[0] < 0x7f && !strings.Contains(source, "\r") {
			if got := read("\ufeff" + strings.ReplaceAll(source, "\n", "\r\n")); got != want {
				t.Errorf("%q:\nwith LF   %s\nwith CRLF %s", source, want, got)
			}
		}
	})
}
