// Package pack writes one finding into an archive that can be attached to a bug report.
//
// The archive has one directory, which `pestle replay` accepts. It holds a README.md to paste
// into the issue, the scenario, the plan, the report, the brokers' own view, their logs and
// their configuration. Pack copies only files that it knows by name, so data directories and
// keys are never included, and it redacts every file.
//
//	result, err := pack.Write(pack.Options{Dir: "campaigns/nats", Baseline: "campaigns/fixed"})
//	fmt.Println(result.Archive)
//
// # Secrets that a run does not know
//
//   - A very ordinary value, such as 1 or guest, is hidden only after the name that marked it.
//   - A run searches the settings files that were opened only at its end. After SIGKILL or a second
//     Ctrl-C, its logs keep the secrets that only those files have, but a pack does not.
//
// # Contents of an archive
//
//   - README.md: Text for an issue, with the faults, the brokers' view and the main log entries.
//   - scenario.yaml: The shrunk scenario, or else the original one if it can be found and still
//     gives the original plan. Files that it refers to, such as a client program, are not packed.
//   - report.html, verdict.json, plan.json, faults.ndjson, broker-state.json: As in the run
//     directory.
//   - config/: The brokers' .conf and .properties files.
//   - logs/: The brokers' logs, up to 2 MiB each and 8 MiB in total. Of a larger log: its start,
//     its end, and the lines around the violation and around the first entry of each group.
//   - history/: The history, unless the files would then exceed 23 MiB before compression.
package pack

import (
	"archive/tar"
	"bytes"
	"cmp"
	"compress/gzip"
	"errors"
	"fmt"
	"html"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"pestle/campaign"
	"pestle/campaign/shrink"
	"pestle/internal/document"
	"pestle/internal/format"
	"pestle/internal/rundir"
	"pestle/internal/secret"
	"pestle/internal/textfile"
	"pestle/internal/worlds"
	"pestle/reports"
	"pestle/reports/evidence"
	"pestle/run/vm"
	"pestle/scenarios"
)

// Limits in bytes, before compression. They keep an archive under GitHub's limit of 25 MB for
// an attachment.
const (
	maxTotal  = 23 << 20 // all files, of which reserved is kept for the report and the README
	reserved  = 3 << 20
	maxLogs   = 8 << 20 // all logs
	maxLog    = 2 << 20 // one log
	maxConfig = 64 << 10
)

const (
	readmeName   = "README.md"
	scenarioName = "scenario.yaml"
)

// Options says what to pack.
type Options struct {
	Dir      string // a run or a campaign
	Finding  string // fingerprint of the finding; "" for the main one
	Baseline string // a run or campaign that should not show the finding; may be ""
	Scenario string // the scenario of the run; "" to look for it
	Out      string // path of the archive; "" for a name in the current directory

	IncludePrivate bool // write the image archive even if it has private files
}

// Result describes an archive. It is the output of `pestle pack --json`.
type Result struct {
	Archive     string   `json:"archive"`
	Bytes       int64    `json:"bytes"`
	Run         string   `json:"run"` // directory of the run that was packed
	Title       string   `json:"title"`
	Property    string   `json:"property,omitempty"` // absent if the finding is not a violation
	Fingerprint string   `json:"fingerprint,omitempty"`
	Rate        *Sample  `json:"rate"`    // nil if it was not measured
	Baseline    *Sample  `json:"control"` // the baseline; nil if there is none
	Files       []string `json:"files"`
	Omitted     []string `json:"omitted"`  // messages that name the files that were left out or shortened
	Warnings    []string `json:"warnings"` // warnings to read before sending the archive
	Next        []string `json:"next"`     // commands that measure what is missing
	Readme      string   `json:"readme"`

	// Image is the path of a second archive, with the files that replay a run of the vm world
	// exactly. It is absent for other runs.
	Image string `json:"image,omitempty"`
	// ImageFiles lists the files in that archive that are not installed software.
	ImageFiles []string `json:"image_files,omitempty"`
	// Commands lists the commands and variables of the plan as they were packed, for review.
	Commands []string `json:"commands,omitempty"`
}

// ErrWrite marks a failure to write the archive, as opposed to a problem with the input.
var ErrWrite = errors.New("cannot write the archive")

// packer assembles one archive.
type packer struct {
	Result
	finding   finding
	settings  []string // the run's --set arguments
	scenario  string   // the scenario's name on this machine; "" if it was not found
	name      string   // of the directory in the archive
	redactor  secret.Redactor
	sealed    scenarios.Plan    // the run's plan without its secrets
	files     map[string][]byte // by path in that directory
	size      int
	contents  []vm.Content // the files of Result.Image
	imageMode fs.FileMode

	planRedacted bool
}

// Write packs a finding. It does not replace an existing file.
func Write(o Options) (Result, error) {
	f, err := openFinding(o.Dir, o.Finding)
	if err != nil {
		return Result{}, err
	}
	p := &packer{finding: f, settings: campaign.LineageOf(f.original.File).Settings, files: map[string][]byte{}}
	p.name = unsafeInName.ReplaceAllString(fmt.Sprintf("finding-%.60s-%d", f.Run.Scenario, f.Run.Seed), "-")
	p.Result = Result{
		Archive: cmp.Or(o.Out, p.name+".tar.gz"), Run: f.Dir, Property: f.cause.Property, Fingerprint: f.cause.Fingerprint,
		Omitted: []string{}, Warnings: append([]string{}, f.Warnings...), Next: []string{},
	}
	if _, err := os.Lstat(p.Archive); err == nil {
		return Result{}, fmt.Errorf("%s exists already; remove it, or name another file with --out", p.Archive)
	}
	for _, step := range []func(Options) error{p.measure, p.learnSecrets, p.addPlan, p.addRunFiles, p.addImage, p.addScenario, p.addLogs, p.addHistory, p.addReport} {
		if err := step(o); err != nil {
			return Result{}, err
		}
	}
	p.advise()
	p.Commands = p.packedCommands()
	p.Title = p.redactor.Text(p.title())
	p.Readme = p.redactor.Text(p.readme())
	p.add(readmeName, []byte(p.Readme))
	p.Files = slices.Sorted(maps.Keys(p.files))
	if err := p.writeArchive(); err != nil {
		return Result{}, fmt.Errorf("%w %s: %w", ErrWrite, p.Archive, err)
	}
	if err := p.writeImage(); err != nil {
		return Result{}, errors.Join(fmt.Errorf("%w %s: %w", ErrWrite, p.Image, err), os.Remove(p.Archive))
	}
	return p.Result, nil
}

var unsafeInName = regexp.MustCompile(`[^A-Za-z0-9._-]+`)

func (p *packer) add(name string, content []byte) {
	p.files[name] = content
	p.size += len(content)
}

// room returns the number of bytes that the run's files may still take.
func (p *packer) room() int64 { return int64(maxTotal - reserved - p.size) }

func (p *packer) omit(format string, args ...any) {
	p.Omitted = append(p.Omitted, fmt.Sprintf(format, args...))
}

// read returns a file of the run. It returns nil if there is no such regular file, or if the
// file is larger than limit. It follows no symbolic link, which could lead to any file.
func (p *packer) read(name string, limit int64) ([]byte, error) {
	root, err := os.OpenRoot(p.finding.Dir)
	if err != nil {
		return nil, err
	}
	defer func() { _ = root.Close() }()
	info, err := root.Lstat(name)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil, nil
	case err != nil:
		return nil, fmt.Errorf("read the run in %s: %w", p.finding.Dir, err)
	case !info.Mode().IsRegular():
		p.omit("%s is left out, because it is not a regular file.", name)
		return nil, nil
	case info.Size() > min(limit, p.room()):
		p.omit("%s is left out, because it is too large.", name)
		return nil, nil
	}
	return root.ReadFile(name)
}

// measure counts the finding in the run's campaign or in the runs of its shrunk plan, and in the baseline.
func (p *packer) measure(o Options) (err error) {
	if f := p.finding; f.campaign != "" && f.violated() {
		if p.Rate, err = f.sample(f.campaign); err != nil {
			p.Warnings = append(p.Warnings, "The rate is unknown: "+err.Error()+".")
		} else if p.Rate.Rate.K == 0 || p.Rate.Rate.N < 2 || f.Plan.Files != nil {
			p.Rate = nil // one run or a sweep gives no rate, and a campaign does not count every violation
		}
	}
	if measured := p.finding.shrunkRate(); measured != nil {
		p.Rate = measured
	}
	if o.Baseline == "" {
		return nil
	}
	p.Baseline, err = p.finding.sample(o.Baseline)
	if err != nil {
		return fmt.Errorf("--baseline: %w", err)
	}
	if p.Baseline.Rate.N == 0 {
		return fmt.Errorf("--baseline: %s has no run of the scenario %s that reached a verdict", o.Baseline, p.finding.Run.Scenario)
	}
	return nil
}

// addPlan adds the plan, with the names of its secrets. A plan of an earlier release has their values.
func (p *packer) addPlan(Options) error {
	data, err := p.read(rundir.PlanName, maxTotal/4)
	if data == nil {
		return err
	}
	if !bytes.Equal(p.sealed.Canonical(), p.finding.Plan.Canonical()) {
		data = p.sealed.Canonical()
		p.planRedacted = true
	}
	p.add(rundir.PlanName, data)
	if names := secret.References(string(data)); len(names) > 0 {
		p.omit("The values of the plan's secrets are left out. To reproduce the run, set these variables: %s.", strings.Join(names, ", "))
	}
	return nil
}

// addRunFiles adds the verdict, the faults, the brokers' view and their configuration.
func (p *packer) addRunFiles(Options) error {
	f := &p.finding
	if logs := f.Run.BrokerLogs; logs != nil { // before reports shorten the lines, which could split a key from its secret
		for i := range logs.Groups {
			g := &logs.Groups[i]
			lines := strings.Split(p.redactor.Text(strings.Join(append([]string{g.Text}, g.Trace...), "\n")), "\n")
			g.Text, g.Trace = lines[0], lines[1:]
		}
	}
	verdict, err := document.Encode(f.File, "  ")
	if err != nil {
		return err
	}
	p.add(rundir.VerdictName, p.redactor.JSON(verdict))
	for _, name := range []string{rundir.FaultsName, rundir.BrokerStateName, rundir.SimulationName} {
		data, err := p.read(name, maxTotal/4)
		if err != nil {
			return err
		}
		if data != nil {
			p.add(name, p.redactor.JSON(data))
		}
	}
	for _, pattern := range []string{"*.conf", "*.properties", "rabbitmq/*.conf"} {
		names, _ := fs.Glob(os.DirFS(f.Dir), pattern) // the pattern is valid
		for _, name := range names {
			data, err := p.read(name, maxConfig)
			if err != nil {
				return err
			}
			if len(data) > 0 {
				p.add(path.Join("config", name), []byte(p.redactor.Text(string(textfile.Decode(data)))))
			}
		}
	}
	return nil
}

func (p *packer) addScenario(o Options) error {
	if p.finding.Run.Client != nil && p.Image == "" {
		p.omit("The run's client program, and its system file if it has one, are not in the archive. They are needed to reproduce the run.")
	}
	if from := p.finding.original.Run; p.finding.replacesOriginal() {
		p.omit("The simulator shrank this run from seed %d of the scenario in the world %s. That larger run is left out.", from.Seed, from.World)
	}
	name, source, err := p.finding.scenario(o.Scenario, p.settings)
	if shrunk, _ := p.read(shrink.ScenarioName, maxTotal/4); shrunk != nil && p.finding.Run.Shrunk && o.Scenario == "" {
		name, source, err = filepath.Join(p.finding.Dir, shrink.ScenarioName), shrunk, nil
		p.settings = nil // the file has them
	}
	switch {
	case err == nil:
		p.scenario = name
		text := string(textfile.Decode(source))
		scenarios.SearchSetting(&p.redactor.Finder, "", text) // --set may have overridden a secret, which the plan then lacks
		p.add(scenarioName, []byte(p.redactor.Text(text)))
	case o.Scenario != "":
		return fmt.Errorf("--scenario %s: %w", o.Scenario, err)
	case p.finding.original.Run.Shrunk:
		p.omit("There is no scenario file, because the plan was shrunk. The plan is enough to reproduce the run.")
	default:
		p.omit("The scenario file was not found, or has changed. The plan is enough to reproduce the run.")
		p.Warnings = append(p.Warnings, "To include the scenario, name its file with --scenario.")
	}
	return nil
}

func (p *packer) addLogs(Options) error {
	f := p.finding
	names := evidence.SystemLogs(f.Dir)
	if f.Plan.Compose != nil {
		names = evidence.ProjectLogs(f.Dir)
	}
	if f.Plan.Compose != nil && f.Plan.Target.Image == "" {
		p.omit("The Compose project and its images are not packed. Replay the run in a checkout of the project.")
	}
	if info, err := os.Lstat(filepath.Join(f.Dir, rundir.LogsDir)); err != nil || !info.IsDir() || len(names) == 0 {
		if !f.Plan.Target.Absent() {
			p.omit("The run has no logs of the brokers.")
		}
		return nil
	}
	limit := min(maxLog, int(min(maxLogs, p.room()))/len(names))
	for _, name := range names {
		text, whole, err := evidence.Excerpt(f.Dir, name, f.Run.BrokerLogs, f.violation.T, limit)
		if err != nil {
			return err
		}
		file := path.Join(rundir.LogsDir, name+".log")
		if !whole {
			p.omit("%s is an excerpt with line numbers: its start, its end, and the lines around its errors and the violation.", file)
		}
		if len(text) > 0 {
			p.add(file, []byte(p.redactor.Text(string(text))))
		}
	}
	return nil
}

// addHistory adds the whole history if it fits, because `pestle check` needs all of it.
func (p *packer) addHistory(Options) error {
	names, _ := fs.Glob(os.DirFS(p.finding.Dir), rundir.HistoryDir+"/*.ndjson") // the pattern is valid
	var total int64
	for _, name := range names {
		if info, err := os.Lstat(filepath.Join(p.finding.Dir, name)); err == nil {
			total += info.Size()
		}
	}
	if total > p.room() {
		p.omit("The history is left out, because it has %d MiB. The report shows the events of the affected messages.", total>>20)
		return nil
	}
	for _, name := range names {
		data, err := p.read(name, maxTotal)
		if err != nil {
			return err
		}
		if data != nil {
			p.add(name, p.redactor.JSONLines(data))
		}
	}
	return nil
}

// addReport adds the page. For real processes it writes a new one, which shows the logs even
// if an earlier release made the run, and links only to files that the archive has.
func (p *packer) addReport(Options) error {
	dir := p.finding.Dir
	if !worlds.IsSimulated(p.finding.Run.World) {
		var err error
		if dir, err = os.MkdirTemp("", "pestle-pack-"); err != nil {
			return fmt.Errorf("%w: %w", ErrWrite, err)
		}
		defer func() { _ = os.RemoveAll(dir) }()
		for name, content := range p.files {
			err = errors.Join(err, os.MkdirAll(filepath.Join(dir, path.Dir(name)), 0o700), os.WriteFile(filepath.Join(dir, name), content, 0o600))
		}
		if err = errors.Join(err, p.finding.WriteHTML(dir)); err != nil {
			return fmt.Errorf("%w: %w", ErrWrite, err)
		}
	}
	file := filepath.Join(dir, reports.ReportName)
	if info, err := os.Lstat(file); err != nil || !info.Mode().IsRegular() || info.Size() > int64(maxTotal-p.size) {
		p.omit("%s is left out, because it is missing or too large.", reports.ReportName)
		return nil
	}
	content, err := os.ReadFile(file)
	if dir != p.finding.Dir { // the reader runs the page's commands in the unpacked archive
		content = bytes.ReplaceAll(content, []byte(html.EscapeString(format.QuotedPath(dir))), []byte("."))
	}
	p.add(reports.ReportName, p.redactor.HTML(content))
	return err
}

// writeArchive gives the same bytes for the same run, so it dates the files by the run's start.
func (p *packer) writeArchive() error {
	started, _ := time.Parse(time.RFC3339, p.finding.Run.Started) // the zero time is a valid date
	var buf bytes.Buffer
	compressed := gzip.NewWriter(&buf)
	archive := tar.NewWriter(compressed)
	for _, name := range p.Files {
		if err := archive.WriteHeader(&tar.Header{Name: path.Join(p.name, name), Mode: 0o644, Size: int64(len(p.files[name])), ModTime: started}); err != nil {
			return err
		}
		if _, err := archive.Write(p.files[name]); err != nil {
			return err
		}
	}
	if err := errors.Join(archive.Close(), compressed.Close()); err != nil {
		return err
	}
	p.Bytes = int64(buf.Len())
	file, err := os.OpenFile(p.Archive, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o644)
	if err != nil {
		return err
	}
	_, err = buf.WriteTo(file)
	if err = errors.Join(err, file.Close()); err != nil {
		return errors.Join(err, os.Remove(p.Archive))
	}
	return nil
}
