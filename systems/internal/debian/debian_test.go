package debian

import (
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"testing"
)

func TestUpstream(t *testing.T) {
	for full, want := range map[string]string{
		"5:7.0.15-1~deb12u10": "7.0.15",
		"3.10.8-1.1+deb12u1":  "3.10.8",
		"1:25.2.3+dfsg-1":     "25.2.3",
		"4.0":                 "4.0",
	} {
		if got := upstreamOf(full); got != want {
			t.Errorf("%s is of %q, want %q", full, got, want)
		}
	}
}

// Unpack must extract the Erlang packages even if the machine already has them installed,
// because the unpacked runtime needs all of them in its own directory.
func TestUnpackBundlesInstalledPackages(t *testing.T) {
	bin, dir := t.TempDir(), t.TempDir()
	for name, script := range map[string]string{
		"apt-cache": "echo ' rabbitmq-server | 3.10.8-1.1 | bookworm'",
		"apt-get": `case "$*" in
*download*) shift 3; for p; do : >"${p%%=*}.deb"; done ;;
*status=/dev/null*) printf 'Inst %s (1)\n' libc6 erlang-base erlang-crypto erlang-mnesia socat rabbitmq-server ;;
*) printf 'Inst %s (1)\n' socat rabbitmq-server ;;
esac`,
		"dpkg-deb": `: >"$3/${2##*/}"`,
	} {
		if err := os.WriteFile(filepath.Join(bin, name), []byte("#!/bin/sh\n"+script+"\n"), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	t.Setenv("PATH", bin)
	if err := Unpack(t.Context(), dir, "3.10.8", io.Discard, "rabbitmq-server", "erlang-*"); err != nil {
		t.Fatal(err)
	}
	got, err := fs.Glob(os.DirFS(dir), "*")
	if want := []string{"erlang-base.deb", "erlang-crypto.deb", "erlang-mnesia.deb", "rabbitmq-server.deb", "socat.deb"}; err != nil || !slices.Equal(got, want) {
		t.Errorf("unpacked %v, error %v; want %v", got, err, want)
	}
}
