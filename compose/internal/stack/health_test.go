package stack

import (
	"reflect"
	"testing"
	"time"
)

func TestAHealthCheckTakesEachValueFromTheServiceTheImageOrTheEngine(t *testing.T) {
	const second = time.Second
	image := HealthCheck{Test: []string{"CMD", "probe"}, Interval: 7 * second, StartPeriod: time.Minute}
	for keys, want := range map[string]*HealthCheck{
		`{}`: {Test: image.Test, Interval: 7 * second, StartPeriod: time.Minute, StartInterval: 5 * second, Timeout: 30 * second, Retries: 3},
		`{"test": ["CMD-SHELL", "true"], "interval": "1m30s", "start_period": "2s", "start_interval": "1s", "timeout": "4s", "retries": 9}`: {
			Test: []string{"CMD-SHELL", "true"}, Interval: 90 * second, StartPeriod: 2 * second, StartInterval: second, Timeout: 4 * second, Retries: 9,
		},
		`{"disable": true}`:  nil,
		`{"test": ["NONE"]}`: nil,
	} {
		project, err := isolated(t, t.TempDir(), `"healthcheck": `+keys)
		if err != nil {
			t.Fatal(err)
		}
		if got := project.Services["app"].healthCheck(image); !reflect.DeepEqual(got, want) {
			t.Errorf("%s: got %+v, want %+v", keys, got, want)
		}
	}
}
