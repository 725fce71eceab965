package secret

import (
	"encoding/json"
	"strings"
	"testing"
)

func TestPasswordsInCommandsAreRedactedInEveryForm(t *testing.T) {
	for _, command := range []string{
		"redis-cli -p 6379 -a PW ping", "docker exec db /usr/bin/redis-cli AUTH PW", "curl -u admin:PW http://localhost:6379", "curl -fsSu admin:PW",
		"curl --user=admin:PW", "sshpass -p PW ssh -p 6379 host", "mysql -P 6379 -pPW", "rabbitmqctl add_user qa PW", "nats -s nats://PW@localhost",
		"env MYSQL_PWD=PW true", "env SSHPASS=PW true", "tool --password PW",
	} {
		for _, password := range []string{"zq9", "zq9-and-longer"} {
			line := strings.Replace(strings.Replace(command, "PWD", "pwd", 1), "PW", password, 1)
			words := strings.Fields(line)
			for _, argv := range [][]string{words, {"sh", "-c", line + " && true"}} {
				plan, _ := json.Marshal(map[string]any{"run": argv})
				var r Redactor
				r.SearchCommand(argv)
				for _, got := range []string{string(r.JSON(plan)), r.Text(line), r.Text("[" + strings.Join(argv, ", ") + "]"), r.Text("- " + strings.Join(argv, "\n- "))} {
					if strings.Contains(got, "zq9") || strings.Contains(got, "6379") != strings.Contains(line, "6379") {
						t.Errorf("%s became %s", line, got)
					}
				}
			}
		}
	}
}

func FuzzLearningCommands(f *testing.F) {
	f.Add(`["sh", "-c", "redis-cli -a 'x y'; curl -u a:b"]`)
	f.Fuzz(func(t *testing.T, text string) {
		var r Redactor
		r.SearchLists(text)
		if got := r.JSON([]byte(text)); json.Valid([]byte(text)) && !json.Valid(got) {
			t.Errorf("%s became invalid: %s", text, got)
		}
	})
}
