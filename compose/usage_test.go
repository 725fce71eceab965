package compose

import (
	"testing"
	"time"
)

func TestUsageSurvivesTheRestartOfAContainer(t *testing.T) {
	var m UsageMeter
	m.count("broker", 3*time.Second)
	m.count("producer", time.Second)
	m.count("broker", 5*time.Second)
	m.count("broker", 2*time.Second) // restarted
	if want := 8 * time.Second; m.total != want {
		t.Errorf("the containers used %v, want %v", m.total, want)
	}
}
