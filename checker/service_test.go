package checker

import (
	"reflect"
	"testing"

	"pestle/internal/finding"
)

// A conversion ignores the tags, so the compiler does not compare them.
func TestAToleratedViolationIsStoredLikeAnyOther(t *testing.T) {
	for _, field := range reflect.VisibleFields(reflect.TypeFor[Violation]()) {
		if other, _ := reflect.TypeFor[finding.Violation]().FieldByName(field.Name); other.Tag != field.Tag {
			t.Errorf("%s has the tags %s and %s", field.Name, field.Tag, other.Tag)
		}
	}
}
