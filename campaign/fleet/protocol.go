package fleet

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"

	"pestle/campaign"
	"pestle/campaign/result"
	"pestle/internal/worlds"
	"pestle/reports"
	"pestle/scenarios"
)

// Source is one scenario of a campaign.
type Source struct {
	Name  string `json:"name"`  // name declared in the scenario file
	File  string `json:"file"`  // scenario file, as named on the command line
	Text  string `json:"text"`  // content of the file, copied so that later edits cannot affect the campaign
	World string `json:"world"` // where the scenario runs, such as sim or process

	scenarios.Loaded // the files that the scenario names, copied like Text

	// Release is the release that the scenario's target.image holds, or "". Run fills it in.
	Release string `json:"release,omitempty"`
}

// parse returns the scenario as it runs in its world and on its release.
func (s Source) parse(settings []string) (scenarios.Scenario, error) {
	scenario, err := scenarios.ParseLoaded(s.File, []byte(s.Text), settings, s.Loaded)
	if err != nil {
		return scenario, err
	}
	return scenario.In(s.World).OnRelease(s.Release)
}

func (s Source) inContainers() bool { return worlds.Has(s.World, worlds.Images) }

// hash identifies the content of the scenario and of the files that it names. It ignores where
// those are, so that shards from different machines can be merged.
func (s Source) hash() string {
	if s.System == nil {
		return hashOf([]byte(s.Text + campaign.ConfigDigest(s.Config)))
	}
	system := *s.System
	system.Dir = ""
	encoded, _ := json.Marshal(system) // cannot fail: it has only strings, numbers and lists
	return hashOf(append([]byte(s.Text), encoded...))
}

// setup is the first message to a worker. It holds the data that all jobs share.
type setup struct {
	Scenarios []Source `json:"scenarios"`
	Settings  []string `json:"settings"`
	Subject   string   `json:"subject,omitempty"`
	Dir       string   `json:"dir"`             // campaign directory
	Image     string   `json:"image,omitempty"` // Pestle's image for all runs in containers; see compose.ShareImage
}

// hasProcesses reports whether any scenario starts real processes, which need a graceful
// shutdown.
func (s setup) hasProcesses() bool {
	return slices.ContainsFunc(s.Scenarios, func(s Source) bool { return !worlds.IsSimulated(s.World) })
}

// job asks a worker for one run. A simulated job normally writes no files. If the Keep
// field is set, it writes a run directory, and its trace hash must equal the Trace field.
type job struct {
	Scenario int    `json:"scenario"` // index into setup.Scenarios
	Seed     uint64 `json:"seed"`
	Command  string `json:"command"`         // command that reproduces the run
	Keep     string `json:"keep,omitempty"`  // run directory to write, relative to the campaign directory
	Trace    string `json:"trace,omitempty"` // expected trace hash, when Keep is set

	Trial *reports.FileTrial `json:"trial,omitempty"` // in a sweep, the run's fault and the seed of its plan
}

// response is a worker's reply to one request. Error aborts the campaign, so it is only
// used for failures that every worker would hit.
type response struct {
	Ready  bool           `json:"ready,omitempty"`
	Record *result.Record `json:"record,omitempty"`
	Error  string         `json:"error,omitempty"`
	Pulse  *pulse         `json:"pulse,omitempty"` // if set, the run continues and another response follows
}

// maxLine is the maximum length of a protocol line, in bytes. Scenarios and records have
// much lower limits.
const maxLine = 16 << 20

// readLine decodes one JSON line into v. It returns io.EOF at the end of the input.
func readLine(in *bufio.Reader, v any) error {
	var text []byte
	for {
		part, err := in.ReadSlice('\n')
		text = append(text, part...)
		switch {
		case len(text) > maxLine:
			return fmt.Errorf("line is longer than %d bytes", maxLine)
		case errors.Is(err, bufio.ErrBufferFull):
			continue
		case errors.Is(err, io.EOF) && len(text) > 0:
			return io.ErrUnexpectedEOF
		case err != nil:
			return err
		}
		return json.Unmarshal(text, v)
	}
}

// send encodes v as one JSON line, with a single write.
func send(out io.Writer, v any) error {
	text, err := json.Marshal(v)
	if err != nil {
		return err
	}
	_, err = out.Write(append(text, '\n'))
	return err
}
