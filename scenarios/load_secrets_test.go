package scenarios

import (
	"strings"
	"testing"
)

func TestAMistypedSettingDoesNotPrintItsSecret(t *testing.T) {
	for _, setting := range []string{
		"application.evn.DB_PASSWORD=zq9-typo", "application.evn.DB_PASSWORD=zq", "application.env=[DB_PASSWORD=zq9-list]",
		"application.env=DB_PASSWORD=zq9-text", "application.env.DB_PASSWORD:zq9-colon", "application.env.DB_PASSWORD zq9-space",
		"application.env.DB_PASSWORD=!zq9-tag", "application.env.DB_PASSWORD=[zq9-open", "application.env.DB_PASSWORD=zq9: zq8",
		"application.comand=[tool, --password, zq9-flag]", "application.instances=postgres://me:zq9-url@db",
		"application.evn.API_TOKEN=" + strings.Repeat("zq9-", 80),
	} {
		_, err := Parse("shop.yaml", []byte(serviceWithSecrets), []string{setting})
		if err == nil || strings.Contains(err.Error(), "zq") || !strings.Contains(err.Error(), "--set application.") {
			t.Errorf("%s: got %v", setting, err)
		}
	}
}
