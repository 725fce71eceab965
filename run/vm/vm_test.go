package vm

import (
	"context"
	"encoding/binary"
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	"pestle/history"
	"pestle/internal/rundir"
	"pestle/run/vm/internal/hostfs"
	"pestle/run/vm/internal/message"
	"pestle/scenarios"
	"pestle/systems"
	"pestle/systems/kernel"
)

func write(t *testing.T, path, content string) {
	t.Helper()
	if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(content), 0o755)); err != nil {
		t.Fatal(err)
	}
}

// useCache gives the test an empty cache, and returns its directory of releases.
func useCache(t *testing.T) string {
	t.Helper()
	if runtime.GOOS != "linux" || runtime.GOARCH != "amd64" {
		t.Skip("the vm world needs Linux on x86-64")
	}
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	releases, _ := systems.Releases()
	return releases
}

// Recorded runs repeat only on the same machine.
func TestTheMachineNeverChanges(t *testing.T) {
	line := strings.Join(machine{}.arguments(), " ")
	if got := hostfs.Hash([]byte(line)); got != "7a866be82d35e96098617a5448a16c143c9ca991db71503105a14401893077df" {
		t.Errorf("QEMU's arguments have the hash %s; other arguments need a new schema of vm.json", got)
	}
	if !strings.Contains(line, "-nodefaults") || !strings.Contains(line, "-nic none") {
		t.Errorf("the guest may have a network device: %s", line)
	}
}

func TestAMissingPieceNamesItsCommand(t *testing.T) {
	releases, bin := useCache(t), t.TempDir()
	t.Setenv("PATH", bin)
	for _, step := range [][2]string{
		{"apt-get install qemu-system-x86", filepath.Join(bin, qemuProgram)},
		{"pestle systems install vm", filepath.Join(releases, kernel.Name, "6.1", "vmlinux")},
	} {
		if err := Check(); !errors.Is(err, systems.ErrMissing) || !strings.HasSuffix(err.Error(), step[0]) {
			t.Errorf("got %v, want the command %s", err, step[0])
		}
		write(t, step[1], "")
	}
	if err := Check(); err != nil {
		t.Error(err)
	}
}

func TestAFailureOfQEMUIsReported(t *testing.T) {
	useCache(t)
	qemu := filepath.Join(t.TempDir(), qemuProgram)
	write(t, qemu, "#!/bin/sh\necho 'unknown option' >&2\nexit 1\n")
	unused := func([]byte) ([]byte, error) { return nil, errors.New("called") }
	if _, err := (machine{qemu: qemu}).run(context.Background(), unused, unused); err == nil || !strings.Contains(err.Error(), "unknown option") {
		t.Errorf("got %v, want QEMU's message", err)
	}
}

func TestTheJobDependsOnTheUserOnlyForTheUsersPrograms(t *testing.T) {
	write(t, filepath.Join(useCache(t), "nats", "2.0.0", "nats-server"), "")
	t.Setenv("PYTHONPATH", "/libraries")
	t.Setenv("API_TOKEN", "secret")
	plan := scenarios.Plan{Seed: 3, Target: scenarios.Target{Kind: "nats"}}
	job, err := newJob(plan, 4)
	if err != nil || job.Dir != "/" || job.Seed != "3/4" || slices.Contains(job.Env, "PYTHONPATH=/libraries") {
		t.Errorf("for an installed system: %+v, %v", job, err)
	}
	plan.Workload.Program = &scenarios.ClientProgram{}
	job, err = newJob(plan, 4)
	if err != nil || job.Dir == "/" || !slices.Contains(job.Env, "PYTHONPATH=/libraries") || slices.Contains(job.Env, "API_TOKEN=secret") {
		t.Errorf("for a client program: %+v, %v", job, err)
	}
	plan.Workload.Program, plan.Workload.Application = nil, &scenarios.Application{}
	if job, err = newJob(plan, 4); err != nil || !slices.Contains(job.Env, "PYTHONPATH=/libraries") {
		t.Errorf("for an application: %+v, %v", job, err)
	}
}

func TestARecordedJobKeepsItsBytes(t *testing.T) {
	const recorded = `{"dir":"/","seed":"1/0","of_another_build":1}`
	if got, err := reseeded(recorded, "1/0"); got != recorded || err != nil {
		t.Errorf("with its own seed: %s, %v", got, err)
	}
	if got, err := reseeded(recorded, "1/7"); !strings.Contains(got, `"seed":"1/7","dir":"/"`) || err != nil {
		t.Errorf("with another seed: %s, %v", got, err)
	}
	if got := (Image{Job: `{"seed":"1/7"}`}).Noise(); got != 7 {
		t.Errorf("the noise of the seed 1/7 is %d", got)
	}
}

func TestWhatTheGuestSeesOfTheHost(t *testing.T) {
	releases, project := useCache(t), t.TempDir()
	for _, path := range []string{
		filepath.Join(releases, "nats/2.0.0/nats-server"), filepath.Join(releases, "nats/2.1.0/nats-server"), filepath.Join(project, "client.py"),
		filepath.Join(project, "lib/a.py"), filepath.Join(project, "runs/first/plan.json"), filepath.Join(project, "out/plan.json"),
		filepath.Join(project, "runs/a.log"), filepath.Join(project, "campaigns/tonight/results.ndjson"),
	} {
		write(t, path, "text")
	}
	t.Setenv("PATH", project)
	s, err := newSource(scenarios.Plan{Target: scenarios.Target{Kind: "nats", Version: "2.0.0"}}, nil)
	if err != nil {
		t.Fatal(err)
	}
	for dir, want := range map[string][]string{project: {"client.py", "lib/"}, message.Releases + "/nats": {"2.0.0/"}, "/proc": nil} {
		if got := s.List(dir); !slices.Equal(got, want) {
			t.Errorf("%s lists %q, want %q", dir, got, want)
		}
	}
	if e := s.Stat(message.Releases + "/nats/2.0.0/nats-server"); e.Differs(hostfs.Entry{Kind: hostfs.File, Size: 4, Executable: true}) {
		t.Errorf("an installed program is %+v", e)
	}
	if e := s.Stat(message.Commands + "/client.py"); e.Kind != hostfs.Link || filepath.Base(e.Target) != "client.py" {
		t.Errorf("a program on PATH is %+v", e)
	}
	if _, err := s.Read("/proc/self/environ"); err == nil {
		t.Error("the guest can read the host's /proc")
	}
}

func TestTheBootArchiveIsReproducible(t *testing.T) {
	useCache(t)
	build := func(module string) string {
		archive, err := bootArchive(context.Background(), "/bin/sh", []kernel.Module{{Name: "00-fuse.ko", Content: []byte(module)}})
		if err != nil {
			t.Fatal(err)
		}
		return string(archive)
	}
	first := build("odd")
	if build("odd") != first || build("ODD") == first {
		t.Error("the archive is not a function of its inputs")
	}
	if len(first)%4 != 0 || !strings.Contains(first, "modules\x00") || !strings.Contains(first, "modules/00-fuse.ko\x00\x00\x00\x00odd\x00070701") {
		t.Error("the module or its directory is missing or misaligned")
	}
}

func TestTheSessionAnswersTheGuest(t *testing.T) {
	ctx, interrupt := context.WithCancel(context.Background())
	defer interrupt()
	dir := t.TempDir()
	s, err := newSession(ctx, Options{Dir: dir, Exec: "ls", ExecAt: 250e6})
	if err != nil {
		t.Fatal(err)
	}
	defer s.close()
	expect := func(now uint64, want string) {
		if got, err := s.respond(binary.LittleEndian.AppendUint64([]byte{message.KindTick}, now)); string(got) != want || err != nil {
			t.Errorf("at %d: %s, %v; want %s", now, got, err, want)
		}
	}
	expect(101e6, "")
	expect(201e6, `{"exec":"ls"}`)
	s.image.Ticks = []int64{1e6, 101e6, 900e6} // the recorded guest was busy at 250 ms
	expect(1e6, "")
	expect(101e6, `{"exec":"ls"}`)
	interrupt()
	expect(101e6, `{"interrupt":true}`)

	send := func(path string) error {
		_, err := s.respond(message.AppendPiece([]byte{message.KindFiles}, message.Piece{Path: path, Size: 4, Offset: 1, Data: []byte("ab")}))
		return err
	}
	err = send("logs/a.log")
	if got, _ := os.ReadFile(rundir.Log(dir, "a")); err != nil || string(got) != "\x00ab\x00" {
		t.Errorf("the file has %q: %v", got, err)
	}
	if send("../outside") == nil {
		t.Error("the guest wrote outside the run directory")
	}
}

// savedRun writes a run with an image, and with a tick at each time in each history.
func savedRun(t *testing.T, image Image, times map[string][]int64) string {
	t.Helper()
	dir := t.TempDir()
	image.Schema = imageSchema
	if _, err := image.write(dir); err != nil {
		t.Fatal(err)
	}
	for process, list := range times {
		var lines []byte
		for i, at := range list {
			lines = history.AppendLine(lines, history.Event{T: at, Src: process, Seq: uint64(i + 1), Ev: history.Note, What: history.NoteTick})
		}
		write(t, rundir.History(dir, process), string(lines))
	}
	return dir
}

func TestCompareNamesTheFirstEventAndTheInput(t *testing.T) {
	type times = map[string][]int64
	image := func(hash string) Image {
		return Image{Files: map[string]hostfs.Entry{"/client.py": {Kind: hostfs.File, Hash: hash}}}
	}
	recorded := savedRun(t, image("a"), times{"consumer-1": {10, 40}, "producer-1": {20, 30}})
	for _, c := range []struct {
		name, hash string
		times      times
		until      int64
		file       string // of the first difference
		inputs     []string
	}{
		{"identical", "a", times{"consumer-1": {10, 40}, "producer-1": {20, 30}}, Whole, "", nil},
		{"the earliest of two", "b", times{"consumer-1": {10, 41}, "producer-1": {20, 31}}, Whole, "producer-1", []string{"/client.py"}},
		{"shorter", "", times{"consumer-1": {10}, "producer-1": {20, 30}}, Whole, "consumer-1", nil},
		{"a file less", "a", times{"consumer-1": {10, 40}}, Whole, "producer-1", nil},
		{"different after the stop", "a", times{"consumer-1": {10, 41}, "producer-1": {20}}, 35, "", nil},
		{"different before the stop", "a", times{"consumer-1": {10}, "producer-1": {20, 31}}, 35, "producer-1", nil},
	} {
		got, err := Compare(recorded, savedRun(t, image(c.hash), c.times), c.until)
		if err != nil || !slices.Equal(got.Inputs, c.inputs) || (got.First == nil) != (c.file == "") ||
			got.First != nil && got.First.File != rundir.History("", c.file) {
			t.Errorf("%s: inputs %q, first %v, %v", c.name, got.Inputs, got.First, err)
		}
	}
}
