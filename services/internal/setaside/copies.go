package setaside

import (
	"encoding/base64"
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"pestle/workload"
)

// This file tells a copy of an input, with which the work can be repeated, from a line about the input.

// original is an input in the forms in which it has reached the service.
type original struct {
	id, body  string
	delivered []string
	objects   []map[string]any // the outermost JSON objects with the id in the body and the deliveries
}

func (e Evidence) original(input string) original {
	id, _ := workload.ParseID(input) // the harness has made it
	o := original{id: e.Input.Text(id), body: strings.TrimSpace(string(e.Input.Body(id))), delivered: e.Delivered[input]}
	for _, text := range append([]string{o.body}, o.delivered...) {
		o.objects = append(o.objects, objectsWith(o.id, text)...)
	}
	return o
}

func objectsWith(id, text string) (objects []map[string]any) {
	for at := strings.IndexByte(text, '{'); at >= 0; at = strings.IndexByte(text, '{') {
		text = text[at:]
		var object map[string]any
		decoder := json.NewDecoder(strings.NewReader(text))
		if decoder.Decode(&object) != nil {
			text = text[1:]
			continue
		}
		if strings.Contains(text[:decoder.InputOffset()], id) {
			objects = append(objects, object)
		}
		text = text[decoder.InputOffset():]
	}
	return objects
}

// isCopiedIn reports whether a record is the input, or JSON that wraps or extends it.
func (o original) isCopiedIn(record string) bool {
	text := strings.TrimSpace(record)
	return text == o.body || o.isMessage(text) || o.isWithin(record)
}

// isWithin reports whether a JSON value has the input. The id alone does not count, because a
// structured log has it too.
func (o original) isWithin(value any) bool {
	switch v := value.(type) {
	case []any:
		return slices.ContainsFunc(v, o.isWithin)
	case map[string]any:
		return o.isExtendedBy(v) || slices.ContainsFunc(slices.Collect(maps.Values(v)), o.isWithin)
	case string:
		if o.isBody(strings.TrimSpace(v)) {
			return true
		}
		var inner any
		return json.Unmarshal([]byte(v), &inner) == nil && o.isWithin(inner)
	}
	return false
}

// isBody reports whether a text is the input's body, and more than its id.
func (o original) isBody(text string) bool {
	return text != o.id && (text == o.body || text == base64.StdEncoding.EncodeToString([]byte(o.body)))
}

// isMessage reports whether a text is a message that the service has made of the input.
func (o original) isMessage(text string) bool {
	isOwn := strings.Contains(text, o.id) && !strings.Contains(o.body, text)
	return isOwn && slices.ContainsFunc(o.delivered, func(data string) bool { return strings.Contains(data, text) })
}

// isExtendedBy reports whether an object has the id and all fields of the input.
func (o original) isExtendedBy(object map[string]any) bool {
	text, _ := json.Marshal(object) // it was decoded from JSON
	return strings.Contains(string(text), o.id) && slices.ContainsFunc(o.objects, func(input map[string]any) bool {
		return keeps(object, input) && (len(input) > 1 || len(object) == 1)
	})
}

// keeps reports whether a JSON value has all that another has, at every depth. A count of attempts may
// differ, but a text may not: a notice of failure can have the fields of some reply.
func keeps(copied, value any) bool {
	switch v := value.(type) {
	case map[string]any:
		object, _ := copied.(map[string]any)
		for name, field := range v {
			if other, has := object[name]; !has || !keeps(other, field) {
				return false
			}
		}
	case []any:
		list, _ := copied.([]any)
		return len(list) >= len(v) && slices.EqualFunc(list[:len(v)], v, keeps)
	case string:
		return v == "" || copied == value
	case float64, bool:
		return copied != nil
	}
	return true
}

// isFieldOf reports whether a record has the input as data, and not within a sentence.
func (o original) isFieldOf(record string) bool {
	isBinary := !utf8.ValidString(record) || strings.ContainsRune(record, 0)
	if isBinary || !strings.Contains(record, o.id) { // it then has an id that the service has returned
		return true
	}
	separates := func(r rune) bool { return unicode.IsControl(r) || strings.ContainsRune(`"'\,;|<>[]{}`, r) }
	return slices.ContainsFunc(strings.FieldsFunc(record, separates), func(field string) bool {
		field = strings.Trim(field, ": ")
		return field == o.id || field == o.body
	})
}
