package secret

import (
	"fmt"
	"strings"
	"testing"
)

func TestALogMarksSecretsButNotData(t *testing.T) {
	log := "invalid token: expired\nconnecting to db://me:zq1-url@db\n"
	for i := range mostPerMark + 1 {
		log += fmt.Sprintf("lock_token=lock%da api_key=zq2-repeated\n", i)
	}
	var f Finder
	if err := f.SearchLog(strings.NewReader(log + "password=zq3-last")); err != nil {
		t.Fatal(err)
	}
	if got := NewHider(f.Known(), "").Quoted("zq1-url zq2-repeated zq3-last lock0a expired"); got != "REDACTED REDACTED REDACTED lock0a expired" {
		t.Error(got)
	}
}
