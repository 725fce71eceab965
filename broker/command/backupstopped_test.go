package command

import (
	"maps"
	"net/url"
	"path/filepath"
	"testing"

	"pestle/internal/brokerapi"
	"pestle/internal/cli"
)

// Both ways of recovering a directory give each channel only what it had not finished.
func TestRecoveryRepeatsNoFinishedWork(t *testing.T) {
	old, file := t.TempDir(), filepath.Join(t.TempDir(), "b.backup")
	serve := func(path string) (string, func()) {
		address, stop, err := serveIn(t, path)
		if err != nil {
			t.Fatal(err)
		}
		return address, stop
	}
	address, stop := serve(old)
	for _, r := range [][3]string{
		{"/topic/create"}, {"/channel/create", "done"}, {"/channel/create", "slow"}, {"/channel/create", "slower"},
		{"/mpub", "", "a\nb"}, {"/channel/empty", "done"}, {"/channel/publish", "slower", "c"}, {"/pub", "", "d"},
	} {
		query := url.Values{"topic": {"orders"}}
		if r[1] != "" {
			query.Set("channel", r[1])
		}
		if err := plainAPI(address).Post(t.Context(), r[0], query, []byte(r[2])); err != nil {
			t.Fatal(err)
		}
	}
	wantCommand(t, cli.ExitHarness, "another broker uses this data directory", "broker", "backup", file, "--data-path", old)
	stop()
	wantDepths := func(address string) {
		t.Helper()
		stats, err := plainAPI(address).Stats(t.Context(), brokerapi.StatsQuery{Topic: "orders"})
		if err != nil {
			t.Fatal(err)
		}
		got := map[string]int64{}
		for _, ch := range stats.Topics[0].Channels {
			got[ch.Name] = ch.Depth
		}
		if want := map[string]int64{"done": 1, "slow": 3, "slower": 4}; !maps.Equal(got, want) {
			t.Errorf("the depths are %v, want %v", got, want)
		}
	}

	restored := t.TempDir()
	wantCommand(t, cli.ExitHarness, "the journal is empty", "broker", "backup", file, "--data-path", restored)
	wantCommand(t, cli.ExitUsage, "data-path", "broker", "backup", file, "--data-path", old, "--http", address)
	wantCommand(t, cli.ExitPass, "4 messages, 1 topic, 3 channels", "broker", "backup", file, "--data-path", old)
	wantCommand(t, cli.ExitPass, "may lack what was published after", "broker", "restore", file, "--data-path", restored)
	address, stop = serve(restored)
	wantDepths(address)
	stop()

	address, stop = serve(t.TempDir())
	defer stop()
	wantCommand(t, cli.ExitPass, "4 of 4 messages were published", "broker", "salvage", old, "--to", address)
	wantDepths(address)
}
