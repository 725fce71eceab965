//det:ring0

// Package target describes the systems under test as a scenario sees them: which systems
// exist, their settings and their capabilities. It holds only data, and reads only the file of
// target.config. The code that runs each system is in a sibling package.
//
//	kind, err := t.Describe()
//	key, why := t.Contradiction() // target.disk, "applies only to …"
package target

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"pestle/hazards"
	"pestle/internal/form"
	"pestle/internal/sidetopic"
)

// Target is the system under test of one run.
type Target struct {
	Kind       string            `json:"kind"`                 // Name of the system under test.
	Version    string            `json:"version,omitempty"`    // Release to run; "" means the newest installed. With Image, the release that it holds, or "" if that is unknown.
	Nodes      int               `json:"nodes,omitempty"`      // Number of brokers, named broker-1 and so on; 0 means 1.
	Durability string            `json:"durability,omitempty"` // One of the system's durability modes.
	Settings   map[string]string `json:"settings,omitempty"`   // Value of each of the system's settings, by name.
	Running    []Node            `json:"running,omitempty"`    // External brokers, which Pestle must not start itself.
	Flags      []string          `json:"flags,omitempty"`      // Extra flags for the target's binary.

	// ThresholdsDrawn says that the seed has added the setting thresholds, which the scenario does not have.
	ThresholdsDrawn bool `json:"thresholds_drawn,omitempty"`

	// Image names the container image from which the brokers run. They are then listed
	// in Running; see Target.Complete.
	Image string `json:"image,omitempty"`

	// Config is the owner's configuration file, with which the brokers start, or nil.
	Config *Config `json:"config,omitempty"`

	// Project says that the application of a target of the kind None runs in a Compose project.
	Project bool `json:"project,omitempty"`

	// Auth holds the credentials and TLS settings for the brokers in Running, or is nil.
	Auth *Auth `json:"auth,omitempty"`
	// ExistingTopic names a topic of those brokers that the run uses instead of creating one.
	ExistingTopic string `json:"existing_topic,omitempty"`

	// Twin is what the workload's topic takes from the topics of the brokers' owner. A run adds it to its plan.
	Twin *Twin `json:"twin,omitempty"`

	// Description is the content of the system file (the scenario key target.file), or nil for
	// a built-in system. With it, Kind is FilePrefix and the description's name.
	Description *Description `json:"description,omitempty"`

	// Names holds the literal names of an application's topics.
	Names []Names `json:"names,omitempty"`
	// Undeclared says that an application brings its own topics, and the workload's is not created.
	Undeclared bool `json:"undeclared,omitempty"`
	// Adopted says that an application creates its topics and channels first, and that they keep its settings.
	Adopted bool `json:"adopted,omitempty"`
	// Redeclared says that a user's program may declare the workload's queues again, so they keep the
	// arguments of earlier releases. It follows from the rest of the plan.
	Redeclared bool `json:"-"`

	// The remaining fields apply only to Pestle's own broker.
	Program string `json:"program,omitempty"` // Path of another pestle binary to test; "" means this one.
	Level   int    `json:"level,omitempty"`   // Feature level at which the cluster starts; 0 means the highest.
	Disk    string `json:"disk,omitempty"`    // DiskSlow, DiskLying, or "" for a normal disk.
	Plant   string `json:"plant,omitempty"`   // ID of the planted bug that the binary must contain; "" for none.
	TLS     bool   `json:"tls,omitempty"`     // Whether peers, NSQ clients and HTTP all use mutual TLS.
	Knobs   *Knobs `json:"knobs,omitempty"`   // Tunable sizes of Pestle's broker; nil means the broker's defaults.
}

// DiskSlow is a correct disk that takes at least 20 ms per sync, like a spinning disk.
const DiskSlow = "slow"

// DiskLying is a disk that acknowledges syncs without performing them. It is a negative
// control: runs with power losses must fail.
const DiskLying = "lying"

// Knobs holds the broker's tunable sizes. They affect its timing, but never its guarantees.
type Knobs struct {
	FileSize int64 `json:"file_size"` // Size of a journal file, in bytes.
	Cache    int64 `json:"cache"`     // Bytes of message bodies cached in memory; the rest are read from disk.
	// Log is the bytes of log entries that each group keeps in memory for lagging
	// followers. A follower that lags further gets a snapshot. 0 means the broker's
	// default.
	Log int64 `json:"log,omitempty"`
	// Uneven scales the sizes above by a different factor, up to 8, on each node; see
	// Knobs.Of.
	Uneven bool `json:"uneven,omitempty"`
	// Largest is the maximum size of a message and of a batch, in bytes. 0 means 1 MiB per
	// message and 5 MiB per batch.
	Largest int64 `json:"largest,omitempty"`
	// Ready is the highest RDY count that a consumer may request. 0 means 2,500.
	Ready int64 `json:"ready,omitempty"`
	// Groups is the number of Raft groups over which topics are spread. 0 means 4, or 1 in
	// simulation.
	Groups int64 `json:"groups,omitempty"`
}

// unevenSizes is the number of different scale factors (1, 2, 4, 8) that nodes can have
// with Knobs.Uneven.
const unevenSizes = 4

// Widest returns the largest sizes that a node may have.
func (k Knobs) Widest() Knobs { return k.Of(unevenSizes-1, 0) }

// Times returns the factor, from 1 to 8, by which a node's file, cache and log sizes are
// scaled. In simulation, where sizes can change at a restart, the factor also depends on
// how often the node has started.
func (k Knobs) Times(node, incarnation int) int64 {
	if !k.Uneven {
		return 1
	}
	return 1 << ((node + incarnation) % unevenSizes)
}

// Of returns the file, cache and log sizes of one start of a node, scaled by the factor
// from Knobs.Times.
func (k Knobs) Of(node, incarnation int) Knobs {
	times := k.Times(node, incarnation)
	k.FileSize, k.Cache, k.Log = k.FileSize*times, k.Cache*times, k.Log*times
	return k
}

// Neighbours describes background clients of real brokers, which use their own topics.
// Their load is too large to record in a history or to simulate. The zero value means none.
type Neighbours struct {
	Backlog int64 `json:"backlog,omitempty"` // Messages published before the run and never consumed.
	Stalled int64 `json:"stalled,omitempty"` // Connections to broker-1 that stall before the last byte of a maximum-size batch.
	// Regular adds two clients per broker: one keeps an ephemeral channel, and one defers
	// messages by hours.
	Regular bool `json:"regular,omitempty"`

	BulkSize  int64 `json:"bulk_size,omitempty"`  // Bytes of each message of a stream whose consumers block their sockets; 0 means no such stream.
	Idle      int64 `json:"idle,omitempty"`       // Idle connections that arrive at each broker between quiet windows.
	CrashLoop bool  `json:"crash_loop,omitempty"` // Whether a consumer crashes repeatedly before the run.
}

// Kind describes one system under test, such as Kafka. Its descriptions are phrases for
// help and error messages.
type Kind struct {
	product string                       // See Target.Product.
	topics  sidetopic.Menu               // See Target.TopicMenu.
	risks   []risk                       // See Target.LossySettings.
	fragile map[hazards.Fragility]string // See Target.WhyFragile.
	pace    recoveryTimes                // See Target.TypicalRecovery.
	files   fileLayout                   // See Target.FillingBody.

	dangers  func(p Properties, copies int) []Danger // See Target.Dangers.
	stalls   func(Properties) []Danger               // See Target.StallsIn.
	headline []string                                // See Target.Matters.
	assumes  func(Target) string                     // See Target.Assumes.

	unsafeDefaults Properties // The defaults that lose messages; see Target.Dangers.
	replicas       string     // The property that counts a topic's replicas; see Target.Replicas.
	partitionFlag  string     // The key in target.flags that sets a topic's partitions; see Target.WithPartitions.

	Name, About string

	// Model says how topics and channels map to the system, and Installation says where its
	// releases come from. Both are Markdown sentences for docs/reference/systems.md.
	Model, Installation string

	// EmulatedCost is a clause with the measured cost of a system that is slow in an emulated
	// machine, or else "".
	EmulatedCost string

	// BacklogInMemory says that the brokers keep every waiting message in memory; see systems.InMemory.
	BacklogInMemory bool

	// Own reports whether this is Pestle's own broker. Only that broker runs in simulation
	// and supports faults at named points in its code, size settings, deliberate bugs and a
	// choice of disk.
	Own bool

	Nodes      []int     // Supported cluster sizes, ascending.
	Durability []string  // Durability modes, if any; the first is the safe default.
	Settings   []Setting // Options specific to this system.
	Clients    []string  // Clients available in addition to Pestle's own.
	Discovery  []string  // Ways in which consumers can discover the brokers, such as LookupdDiscovery.
	HTTP       bool      // Whether brokers have a separate admin address.
	Versions   bool      // Whether a scenario can choose a release.
	Copier     bool      // Whether the system's adapter has the application that application.builtin names.

	// These fields apply to an application under test.
	Names       []string // JSON names of the fields of the type Names that the adapter uses.
	Punctuation string   // What a topic or group can have besides letters and digits; "" means NSQ's rules.
	URLPrefix   string   // What precedes host:port in a broker's URL; "" means tcp://.

	// WithoutHTTP is nil if external brokers need their admin address. Otherwise it lists the
	// capabilities that they lack without it.
	WithoutHTTP Reasons

	// TakesConfig reports whether the adapter supports target.config.
	TakesConfig bool

	// SharesTopics reports whether the adapter supports target.existing_topic.
	SharesTopics bool

	// SessionOutlivesKill reports whether a broker of a Compose project may refuse to start until the
	// session of its earlier life has expired at a coordinator.
	SessionOutlivesKill bool

	// AdvertisesCanonicalName reports whether a broker may give its clients the name to which its own address
	// resolves. The adapter knows a broker by that name, so a new container must keep it.
	AdvertisesCanonicalName bool

	// Logins lists the credentials that target.auth can give.
	Logins Logins

	// Actions lists the system's own administrative actions, for the fault "admin".
	Actions []Action

	// Can and Cannot declare what the system and Pestle's adapter for it support. Every
	// capability is in exactly one of them.
	Can    []Capability
	Cannot Reasons

	// CannotAlone lists the capabilities in Can that the system lacks if a run starts with
	// one broker.
	CannotAlone Reasons

	// cannotElsewhere lists the capabilities in Can that the system lacks if its owner starts the brokers.
	cannotElsewhere Reasons

	// ReadMovesLeaders says that the capability ReplicaRead makes each replica the leader in turn.
	ReadMovesLeaders bool
	// MovesLeaders says that the system makes a given broker the leader on request.
	MovesLeaders bool
	// ReadsUnreadChannel says that the system removes finished messages, and that a run may keep them
	// for the capability ReplicaRead in a channel that nobody reads.
	ReadsUnreadChannel bool

	// Lacks maps each scenario key that the system does not support, such as
	// workload.defer, to the reason. It is derived from the field Cannot.
	Lacks map[string]string

	flagExample string // A value of target.flags, or "".

	port, httpPort int // The default ports for clients and of the admin API.
}

// Setting is a configuration option of a system. Its value is one of Choices or, if there
// are none, a number.
type Setting struct {
	Name, About string
	Choices     []string // Allowed values; the first is the default.
	Least, Most int64    // Bounds of a numeric setting; Least is the default.
	AtStart     bool     // Whether it is applied at broker start, and so cannot be set for external brokers.

	// Spellings maps the vendor's own words to the choices that they mean. A plan has only the choices.
	Spellings map[string]string

	// Durations is the choice that any duration counts as in risks and conditions, or "" if the setting
	// takes only its choices.
	Durations string

	// Optional reports that plans of earlier releases do not have the setting. The adapter
	// treats a missing value as the default.
	Optional bool

	// Unlisted reports that a plan has the setting only if the scenario sets it, so that
	// adding the setting changes no existing plan. It implies Optional.
	Unlisted bool

	// SyncsSince lists the values that make a broker sync its writes only from some release
	// on, each with that release. With an older release, plans have kills in place of power
	// losses.
	SyncsSince map[string]string

	// Since lists the values that exist only from some release on, each with that release. A
	// scenario does not draw them for an older one.
	Since map[string]string

	// RemovedIn is the first release that ignores the setting, or "".
	RemovedIn string

	// NeedsProcess is the value that starts a further process, which has no container, or "".
	NeedsProcess string

	// Idempotent lists the values with which producers can be idempotent. Empty means all.
	Idempotent []string
	// Compacts is the value with which a topic keeps only the last copy of a message, or "".
	Compacts string

	// OneChannel lists the values with which a topic can have only one channel, each with
	// the reason.
	OneChannel map[string]string

	// Cannot lists, for each value of the setting, the capabilities that the system loses
	// with that value.
	Cannot map[string]Reasons

	// Lacks lists, for each value of the setting, the scenario keys that it rules out, and
	// why. It is derived from the field Cannot.
	Lacks map[string]map[string]string

	installedOnly bool // See Target.Ignores.
	shortensLogs  bool // See Target.WithShortLogs.

	// property names the property of the owner's topics that decides the setting unless the scenario does, or is "".
	property string
}

// byDefault returns the setting's default value.
func (s Setting) byDefault() string {
	if len(s.Choices) > 0 {
		return s.Choices[0]
	}
	return strconv.FormatInt(s.Least, 10)
}

func (s Setting) takes(value string) bool {
	if len(s.Choices) > 0 {
		return slices.Contains(s.Choices, value) || s.Durations != "" && form.ValidDuration(value)
	}
	n, err := strconv.ParseInt(value, 10, 64)
	return err == nil && strconv.FormatInt(n, 10) == value && s.Least <= n && n <= s.Most
}

// Choice returns the value of a setting or, for a duration that is none of its choices, the choice that
// it counts as.
func (t Target) Choice(setting string) string {
	value := t.Settings[setting]
	if !form.ValidDuration(value) {
		return value
	}
	if s := t.describeSetting(setting); s.Durations != "" && !slices.Contains(s.Choices, value) {
		return s.Durations
	}
	return value
}

// Canonical returns the choice that a vendor's spelling of a setting means, or else the value itself.
func (t Target) Canonical(setting, value string) string {
	return cmp.Or(t.describeSetting(setting).Spellings[value], value)
}

// UnknownSetting returns the clause that follows the key of a setting that the system lacks.
func (k Kind) UnknownSetting(name string) string {
	names := []string{"none"}
	for i, s := range k.Settings {
		names = append(names[:i], s.Name)
	}
	advice := "pass the broker's own options in target.flags"
	if k.flagExample != "" {
		advice += ", such as " + k.flagExample
	}
	if k.TakesConfig {
		advice += ", or name its configuration file in target.config"
	}
	return "is not a setting of " + k.Name + form.OrSemicolon(form.DidYouMean(name, names)) + " " + advice + "; allowed: " + strings.Join(names, ", ")
}

// Find returns a built-in kind by its name. For the kind of a Target, which may be described
// in a file, use Target.Describe.
func Find(name string) (Kind, error) {
	for _, k := range kinds {
		if k.Name == name {
			return k, nil
		}
	}
	return Kind{}, fmt.Errorf("unknown system %q; run `pestle systems list` to see the supported systems", name)
}

// versionLetters are the characters allowed in a version, which is used as a directory
// name.
const versionLetters = "0123456789.-abcdefghijklmnopqrstuvwxyz"

// ValidVersion reports whether a version has only the characters that versions may have.
func ValidVersion(version string) bool { return strings.Trim(version, versionLetters) == "" }

// Size returns the initial number of brokers, which is at least 1 unless the target is absent.
func (t Target) Size() int {
	if t.Absent() {
		return 0
	}
	return max(1, t.Nodes)
}

// Copies returns the replication factor for systems that replicate: the number of brokers,
// up to three.
func (t Target) Copies() int { return min(t.Size(), 3) }

// Complete returns the target with defaults filled in.
func (t Target) Complete() Target {
	k, err := t.Describe()
	if err != nil {
		return t
	}
	if t.Image != "" {
		t.Running = t.imageNodes(k)
	}
	if t.Durability == "" && !t.ConfiguredElsewhere() && len(k.Durability) > 0 {
		t.Durability = k.Durability[0]
	}
	if len(k.Settings) > 0 {
		all := map[string]string{}
		for _, s := range k.Settings {
			if !s.Unlisted && !t.leavesToOwner(s) && (!s.AtStart || !t.ConfiguredByOwner()) {
				all[s.Name] = s.byDefault()
			}
		}
		maps.Copy(all, t.Settings)
		t.Settings = all
	}
	return t
}

// Contradiction validates a target whose defaults are filled in. It returns the first
// scenario key that conflicts with the others and the reason, or two empty strings.
func (t Target) Contradiction() (key, why string) {
	k, err := t.Describe()
	if err != nil {
		return "target.kind", "is invalid: " + err.Error()
	}
	if key, why := t.checkImage(); key != "" {
		return key, why
	}
	if key, why := t.checkConfig(k); key != "" {
		return key, why
	}
	if key, why := t.checkAuth(k); key != "" {
		return key, why
	}
	switch {
	case t.ExistingTopic != "" && len(t.Running) == 0:
		return "target.existing_topic", "applies only to the brokers of target.running"
	case t.ExistingTopic != "" && !k.SharesTopics:
		return "target.existing_topic", "does not apply to " + k.Name + ", whose adapter cannot start a channel after other people's messages; set workload.topic to a prefix with which the account may create topics"
	case t.Program != "" && !k.Own:
		return "target.program", "applies only to Pestle's own broker"
	case t.Program != "" && !strings.HasPrefix(t.Program, "/"):
		return "target.program", fmt.Sprintf("is %q; it must be an absolute path", t.Program)
	case t.Disk != "" && !k.Own:
		return "target.disk", "applies only to Pestle's own broker"
	case t.Disk != "" && t.Disk != DiskSlow && t.Disk != DiskLying:
		return "target.disk", fmt.Sprintf("is %q; it must be %s or %s", t.Disk, DiskSlow, DiskLying)
	case t.Plant != "" && !k.Own:
		return "target.plant", "applies only to Pestle's own broker"
	case t.TLS && !k.Own:
		return "target.tls", "applies only to Pestle's own broker"
	case t.Knobs != nil && !k.Own:
		return "target.knobs", "applies only to Pestle's own broker"
	case t.Version != "" && !k.Versions && t.Image == "":
		return "target.version", "does not apply to " + k.Name
	case t.Version != "" && !ValidVersion(t.Version):
		return "target.version", fmt.Sprintf("is %q; it must be a version such as 4.0.0", t.Version)
	case t.ConfiguredElsewhere():
		if key, why := t.checkRunning(k); key != "" {
			return key, why
		}
		return t.checkSettings(k)
	case !slices.Contains(k.Nodes, t.Size()) || t.Nodes < 0:
		return "target.nodes", fmt.Sprintf("is %d; for %s it must be %s", t.Nodes, k.Name, alternatives(numbers(k.Nodes)))
	case len(k.Durability) == 0 && t.Durability != "":
		return "target.durability", fmt.Sprintf("does not apply to %s; use target.settings or target.flags", k.Name)
	case len(k.Durability) > 0 && !slices.Contains(k.Durability, t.Durability):
		return "target.durability", fmt.Sprintf("is %q; for %s it must be %s", t.Durability, k.Name, alternatives(k.Durability))
	}
	return t.checkSettings(k)
}

func numbers(list []int) (words []string) {
	for _, n := range list {
		words = append(words, strconv.Itoa(n))
	}
	return words
}

// alternatives formats a non-empty list as "a, b or c".
func alternatives(words []string) string {
	last := len(words) - 1
	if last == 0 {
		return words[0]
	}
	return strings.Join(words[:last], ", ") + " or " + words[last]
}

// checkSettings validates the target's settings against its kind. It returns the first
// invalid key and the reason.
func (t Target) checkSettings(k Kind) (key, why string) {
	var names []string
	for _, s := range k.Settings {
		names = append(names, s.Name)
		if since, tooOld := t.TooOldFor(s.Name, t.Settings[s.Name]); tooOld {
			return "target.settings." + s.Name, fmt.Sprintf("is %s, which needs %s %s or later, but %s", t.Settings[s.Name], k.Name, since, t.describeRelease())
		}
		switch value, given := t.Settings[s.Name]; {
		case given && t.isFrom(s.RemovedIn):
			return "target.settings." + s.Name, fmt.Sprintf("has no effect from %s %s on, but %s; remove it", k.Name, s.RemovedIn, t.describeRelease())
		case s.AtStart && t.Config != nil:
			if given {
				return "target.settings." + s.Name, "cannot be used with target.config; set it in " + t.Config.Name() + " or in target.flags"
			}
		case s.AtStart && t.ConfiguredElsewhere():
			if given {
				return "target.settings." + s.Name, "applies only to brokers that Pestle starts; configure those in target.running yourself"
			}
		case s.takes(value), (s.Optional || s.Unlisted || t.leavesToOwner(s)) && !given:
		case len(s.Choices) > 0:
			return "target.settings." + s.Name, fmt.Sprintf("is %q; for %s it must be %s", value, k.Name, alternatives(s.Choices))
		default:
			return "target.settings." + s.Name, fmt.Sprintf("is %q; for %s it must be between %d and %d", value, k.Name, s.Least, s.Most)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(t.Settings)) {
		if !slices.Contains(names, name) {
			return "target.settings." + name, k.UnknownSetting(name)
		}
	}
	return "", ""
}
