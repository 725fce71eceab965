package propose

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
)

// This file reads the fields and the headers of a request from the code that handles it.

// field is a part of a request's body.
type field struct {
	name     string
	kind     string // its type and constraints, in any language's words
	choice   string // a value that it may have, as JSON, or ""
	children []field
}

const (
	mostFields   = 24
	deepestField = 3
)

var (
	// bodyField matches the ways to read one field of a body.
	bodyField = regexp.MustCompile(`\b(?:req|request)\.body\??\.([a-z]\w*)(?:[^\w(]|$)|\bparams\[:(\w+)\]|FormValue\("(\w+)"|PostForm\("(\w+)"|@Body\(["'](\w+)|` +
		`\b(?:request\.(?:json|form|data|POST|get_json\(\))|data|body|payload|content)(?:\[|\.get\()["'](\w+)["']`)
	bodyFields = regexp.MustCompile(`\{([^{}]*)\}(?:\s*:\s*\w+)?\s*=\s*(?:await )?(?:req|request|ctx\.request)\.body\b`)
	permitted  = regexp.MustCompile(`params(?:\.require\(:(\w+)\))?\s*\.permit\(([^)]*)|params\.expect\((\w+): \[([^\]]*)`)
	typeTest   = regexp.MustCompile(`typeof [\w.?]+`)
	symbol     = regexp.MustCompile(`:(\w+)`)
	formField  = regexp.MustCompile(`(\w+)\s*:\s*([^,\n]*?)(?:=|,)\s*Form\(`)
	readsForm  = regexp.MustCompile(`request\.(form|POST)\b|FormValue\(|PostForm\(|[=,]\s*Form\(`)
	readsFile  = regexp.MustCompile(`UploadFile|request\.(files|FILES)|FormFile\(|MultipartFile|upload\.(single|array)|FileInterceptor`)

	// bodyType matches the ways to name the type of a body.
	bodyType = map[language]*regexp.Regexp{
		python:     regexp.MustCompile(`(?m)\w\s*:\s*(?:Annotated\[)?(?:\w+\.)?([A-Z]\w+)(?:\s*[,)]|\s*= Body|$)|\b([A-Z]\w*(?:Serializer|Form))\b`),
		javascript: regexp.MustCompile(`@Body\([^)]*\)+\s*\w+\s*:\s*(\w+)|\.body as (\w+)|:\s*(\w+)\s*=\s*req\.body`),
		golang:     regexp.MustCompile(`\bvar \w+ (?:\w+\.)?(\w+)\n|:= (?:&|new\()?(?:\w+\.)?(\w+)(?:\{\}|\)\n)`),
		java:       regexp.MustCompile(`@RequestBody\s+(?:@\w+\s+|final\s+)*(?:\w+\s*:\s*)?(\w+)`),
	}

	// typeField matches a field in the definition of a type.
	typeField = map[language]*regexp.Regexp{
		python:     regexp.MustCompile(`(?m)^(?: {2,4}|\t)(?P<name>[a-z]\w*)(?:\s*:\s*| = (?:serializers|forms|models)\.)(?P<kind>.+)`),
		javascript: regexp.MustCompile(`(?m)^[ \t]+(?P<notes>(?:@\w+\(.*\)\s+)*)(?:readonly |public )*(?P<name>\w+)!?:\s*(?P<kind>[^;\n,]+);`),
		golang:     regexp.MustCompile("(?m)^\\s+\\w+\\s+(?P<kind>\\S+)\\s+`.*\\bjson:\"(?P<name>\\w+)(?P<notes>.*)`"),
		java:       regexp.MustCompile(`(?m)(?:private (?:final )?|[(,]\s*(?:@\w+(?:\([^)]*\))?\s+)*)(?P<kind>[\w.]+(?:<[^()\n]*>)?) (?P<name>[a-z]\w*)\b|\bva[lr] (?P<name>\w+): (?P<kind>\w+)`),
	}
	hasDefault   = regexp.MustCompile(`^[^=(]*=\s*(?:[^F\s]|False|Field\((?:None|default))|read_only=True|required=False|auto_now|\bdefault=|@IsOptional`)
	metaFields   = regexp.MustCompile(`\bfields = [\[(]([^\])]*)`)
	metaModel    = regexp.MustCompile(`\bmodel = (\w+)`)
	quotedName   = regexp.MustCompile(`["'](\w+)["']`)
	typeName     = regexp.MustCompile(`^(?:Optional\[|\*)?(?:\w+\.)?([A-Z]\w+)`)
	baseClass    = regexp.MustCompile(`^\s*(?:export |public )?class \w+(?:\(| extends )(\w+)`)
	definesType  = regexp.MustCompile(`^.*\b(class|struct|record|interface|enum)\b`)
	enumValue    = regexp.MustCompile(`^.*\b(?:Str)?[Ee]num\b(?:(?s:.*?)\w\s*=\s*["']([\w.-]+)["']|[^{]*\{\s*(\w+))`)
	listedValue  = regexp.MustCompile(`(?:Literal\[|IsIn\(\[|^)["']([\w.-]+)["']|oneof=([\w.-]+)`)
	serverFilled = []string{"id", "created_at", "updated_at", "createdAt", "updatedAt", "model_config"}

	header = regexp.MustCompile(`(?i)headers?(?:\[|\.get\(|\(|\(alias=|\((?:\.\.\.|None), alias=)\s*["']([\w-]+)["']|headers\.(authorization)\b|\b(\w+)\s*:[^,\n]*[=,]\s*Header\((?:\.\.\.|None)?\)`)
	bearer = regexp.MustCompile(`OAuth2PasswordBearer|HTTPBearer|oauth2_scheme|jwt_required|JwtAuthGuard|IsAuthenticated`)
	// wantedHeader matches the headers without which a request is often refused.
	wantedHeader = regexp.MustCompile(`(?i)^authorization$|api-?(key|secret)|token|idempotency`)
)

func (t *Tree) requestOf(r route) (wanted request) {
	code := textOf(r.handler)
	wanted.form = readsForm.MatchString(code)
	wanted.upload = readsFile.MatchString(code + r.guards)
	wanted.fields = t.typedFields(r.handler)
	if wanted.fields == nil {
		wanted.fields = untypedFields(code)
	}
	for i, f := range wanted.fields {
		wanted.fields[i].choice = cmp.Or(f.choice, quoteIfAny(comparedWith(f.name, code)))
	}
	// Middleware is named in the route or among the handler's parameters.
	guards := append([]excerpt{{r.place, r.guards}}, r.handler...)
	code = textOf(guards) + textOf(t.used(guards, map[place]bool{}))
	names := findAll(header, code)
	if bearer.MatchString(code) {
		names = append(names, "Authorization")
	}
	for _, name := range names {
		wanted.addHeader(strings.ReplaceAll(name, "_", "-"))
	}
	return wanted
}

func (r *request) addHeader(name string) {
	known := slices.ContainsFunc(r.headers, func(other string) bool { return strings.EqualFold(name, other) })
	if wantedHeader.MatchString(name) && plainWord.MatchString(name) && !known {
		r.headers = append(r.headers, name)
	}
}

// with returns some fields and a further one, unless they have its name already or are too many.
func with(fields []field, f field) []field {
	if f.name == "" || len(fields) >= mostFields || slices.ContainsFunc(fields, func(other field) bool { return other.name == f.name }) {
		return fields
	}
	return append(fields, f)
}

// untypedFields returns the fields that some code takes out of a body one by one.
func untypedFields(code string) (fields []field) {
	if m := permitted.FindStringSubmatch(code); m != nil {
		for _, name := range findAll(symbol, m[2]+m[4]) {
			fields = with(fields, field{name: name})
		}
		if outer := m[1] + m[3]; outer != "" {
			return []field{{name: outer, children: fields}}
		}
	}
	for _, m := range formField.FindAllStringSubmatch(code, mostFields) {
		fields = with(fields, field{name: m[1], kind: m[2]})
	}
	for _, name := range append(destructured(bodyFields, code), findAll(bodyField, code)...) {
		fields = with(fields, field{name: name})
	}
	return fields
}

// comparedWith returns the first text that some code compares a field with, or "".
func comparedWith(name, code string) string {
	pattern := `(?i)\b` + regexp.QuoteMeta(name) + `["'\])]*\s*(?:[!=]==?|\{\s*case)\s*["']([\w.-]+)["']`
	return find(regexp.MustCompile(pattern), typeTest.ReplaceAllString(code, ""))
}

// destructured returns the names in the first pattern such as {a, b = 1} that an expression matches.
func destructured(pattern *regexp.Regexp, code string) (names []string) {
	for _, item := range split(find(pattern, code)) {
		if name := find(leadingName, item); name != "" {
			names = append(names, name)
		}
	}
	return names
}

// typedFields returns the fields of the first type with fields that a handler names for its body.
func (t *Tree) typedFields(handler []excerpt) []field {
	for _, e := range handler {
		pattern := bodyType[e.file.language]
		if pattern == nil {
			continue
		}
		if _, inline, found := strings.Cut(e.text, " struct {"); found && e.file.language == golang {
			return t.fieldsIn(excerpt{e.place, inline}, deepestField)
		}
		for _, name := range findAll(pattern, e.text) {
			isDependency := regexp.MustCompile(`\b` + name + `\s*[,=]\s*Depends\b`).MatchString(e.text)
			if fields := t.fieldsIn(t.typeNamed(e.place, name), deepestField); fields != nil && !isDependency {
				return fields
			}
		}
	}
	return nil
}

// typeNamed returns the definition of a type. Its text is empty if the project has none.
func (t *Tree) typeNamed(from place, name string) excerpt {
	if p, found := t.define(from, "", name); found && definesType.MatchString(p.block()) {
		return p.excerpt()
	}
	return excerpt{place: from}
}

// fieldsIn returns the fields of a type that a request must have.
func (t *Tree) fieldsIn(definition excerpt, depth int) (fields []field) {
	if depth == 0 || definition.text == "" {
		return nil
	}
	fields = t.fieldsIn(t.typeNamed(definition.place, cmp.Or(find(metaModel, definition.text), find(baseClass, definition.text))), depth-1)
	if listed := findAll(quotedName, find(metaFields, definition.text)); listed != nil {
		fields = slices.DeleteFunc(fields, func(f field) bool { return !slices.Contains(listed, f.name) })
	}
	pattern := typeField[definition.file.language]
	for _, m := range pattern.FindAllStringSubmatch(definition.text, mostMatches) {
		part := map[string]string{}
		for i, name := range pattern.SubexpNames() {
			part[name] += m[i]
		}
		isStored := slices.Contains(serverFilled, part["name"]) && (part["name"] != "id" || len(fields) > 0 || strings.Contains(definition.text, "created"))
		if isStored || hasDefault.MatchString(part["kind"]) || strings.Contains(part["notes"], "@IsOptional") {
			continue
		}
		f := field{name: part["name"], kind: part["kind"] + " " + part["notes"]}
		inner := t.typeNamed(definition.place, find(typeName, part["kind"]))
		f.choice = quoteIfAny(cmp.Or(find(listedValue, f.kind), find(enumValue, inner.text)))
		if f.choice == "" {
			f.children = t.fieldsIn(inner, depth-1)
		}
		fields = with(fields, f)
	}
	return fields
}
