package gate

import "testing"

func TestPolicyNamesASystemInAFile(t *testing.T) {
	for kind, valid := range map[string]bool{"file:beans": true, "file:": false, "file:a/b": false, "beans": false} {
		_, err := Parse("gate.yaml", []byte(`targets: [{kind: "`+kind+`", properties: [no-data-loss]}]`))
		if (err == nil) != valid {
			t.Errorf("kind %s: %v", kind, err)
		}
	}
}
