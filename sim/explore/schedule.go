package explore

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"pestle/sim/internal/scene"
)

// Schedule identifies one execution: a scene, and its deviations in order. As text it is the scene's
// name followed by /CHOICE-KIND-NODE for each deviation, such as election/12-crash-2/30-drop-1.
type Schedule struct {
	Scene      string
	Deviations []scene.Deviation
}

// String returns the schedule as text.
func (s Schedule) String() string {
	text := []byte(s.Scene)
	for _, d := range s.Deviations {
		text = fmt.Appendf(text, "/%d-%s-%d", d.Choice, d.Kind, d.Node)
	}
	return string(text)
}

// MarshalText implements encoding.TextMarshaler.
func (s Schedule) MarshalText() ([]byte, error) { return []byte(s.String()), nil }

// UnmarshalText implements encoding.TextUnmarshaler.
func (s *Schedule) UnmarshalText(text []byte) (err error) {
	*s, err = ParseSchedule(string(text))
	return err
}

func (s Schedule) with(d scene.Deviation) Schedule {
	return Schedule{s.Scene, append(slices.Clip(s.Deviations), d)}
}

// ParseSchedule reads a schedule. Only an execution shows whether its deviations are possible.
func ParseSchedule(text string) (Schedule, error) {
	parts := strings.Split(text, "/")
	if _, err := FindScene(parts[0]); err != nil {
		return Schedule{}, err
	}
	s, previous := Schedule{Scene: parts[0]}, 0
	for _, part := range parts[1:] {
		d, err := parseDeviation(part)
		if err != nil {
			return Schedule{}, err
		}
		if d.Choice <= previous {
			return Schedule{}, fmt.Errorf("the choice point of %.40q must be above %d", part, previous)
		}
		s.Deviations, previous = append(s.Deviations, d), d.Choice
	}
	return s, nil
}

func parseDeviation(text string) (scene.Deviation, error) {
	if fields := strings.Split(text, "-"); len(fields) == 3 {
		choice, choiceErr := strconv.Atoi(fields[0])
		node, nodeErr := strconv.Atoi(fields[2])
		if choiceErr == nil && nodeErr == nil {
			return scene.Deviation{Choice: choice, Kind: scene.Kind(fields[1]), Node: node}, CheckKind(fields[1])
		}
	}
	return scene.Deviation{}, fmt.Errorf("the deviation %.40q must have the form CHOICE-KIND-NODE, such as 12-crash-2", text)
}

// Kinds returns the names of all kinds of deviation.
func Kinds() (names []string) {
	for _, kind := range scene.Kinds() {
		names = append(names, string(kind))
	}
	return names
}

// CheckKind returns an error unless name is a kind of deviation.
func CheckKind(name string) error {
	if !slices.Contains(Kinds(), name) {
		return fmt.Errorf("%.40q is not a kind of deviation; the kinds are %s", name, strings.Join(Kinds(), ", "))
	}
	return nil
}

// Scenes returns all scenes.
func Scenes() []*Scene { return scene.All() }

// SceneNames returns the names of all scenes.
func SceneNames() (names []string) {
	for _, s := range Scenes() {
		names = append(names, s.Name)
	}
	return names
}

// FindScene returns the scene with a name.
func FindScene(name string) (*Scene, error) {
	for _, s := range Scenes() {
		if s.Name == name {
			return s, nil
		}
	}
	return nil, fmt.Errorf("there is no scene %.40q; the scenes are %s", name, strings.Join(SceneNames(), ", "))
}
