package subject

import "testing"

func TestASecretThatAnEarlierReleaseStoredIsNoChange(t *testing.T) {
	stored := Subject{Settings: []string{"acks=1", "encryption_key=a", "encryption_key=b"}}
	now := Subject{Settings: []string{"acks=all", HideSecret("encryption_key=a")}}
	if got := now.SettingsChangedSince(stored).String(); got != "the setting acks changed" {
		t.Errorf("the changes are: %s", got)
	}
}
