//det:ring0

package scenarios

import (
	"fmt"
	"slices"
	"strings"

	"pestle/faults"
	"pestle/internal/form"
	"pestle/systems/target"
)

// This file handles the keys of the administrative faults (faults.IsAdmin), of the fault
// "command", of upgrades by version, and the other parameters that are words.

// adminKeys returns the keys of those faults.
func adminKeys() []form.Key {
	return []form.Key{
		{Path: "faults[].version", Shape: form.Text, Hi: maxVersion, About: "For the upgrade fault on a system that pestle systems install can download, the release that the brokers are restarted with. The default is the newest installed release. Before the upgrade, the brokers run target.version."},
		{Path: "faults[].action", Shape: form.Slug, About: "For the topics fault: create, delete or recreate (the default). For the admin fault: the name of one of the system's actions, which pestle systems capabilities lists. For the file-damage fault: flip (the default), zero, truncate or delete. For the fsync-error fault: files-only."},
		{Path: "faults[].value", Shape: form.Text, Hi: faults.MaxWord, About: "For the admin fault, the argument of an action that takes one."},
		{Path: "faults[].names", Shape: form.Choice, Choices: []string{faults.NamesReused, faults.NamesColliding}, About: "For the topics fault, whether a re-created topic gets the old one's name (reused, the default) or a name that the system may confuse with it (colliding)."},
		{Path: "faults[].topic", Shape: form.Choice, Choices: []string{faults.TopicWorkload, faults.TopicInternal}, About: "For the reassign fault, whether the workload's topic (the default) or the system's internal topics are moved."},
		{Path: "faults[].files", Shape: form.Text, Hi: faults.MaxWord, About: "For the file-damage fault, a pattern for the end of a path in the broker's data directory, such as msgs/*.blk. A vertical bar separates alternatives. For the disk-full, disk-write-short, disk-read-error and fsync-error faults, \"{messages}\" fails only the calls on files that hold the workload's messages. The default is every file."},
		{Path: "faults[].model", Shape: form.Choice, Choices: []string{faults.ModelPOSIX, faults.ModelUntorn, faults.ModelTotal}, About: "For the power-loss fault of a broker with --world process, or in containers with power-loss in compose.allow. With posix, the fault also tears unsynced writes, and undoes creations, renames and removals whose directory was not synced. With untorn, it does only the latter. With total, it undoes all unsynced writes and changes, and not a random part. With any model, the broker runs on a slower FUSE file system."},
		{Path: "faults[].run", Shape: form.Command, Lo: 1, Hi: faults.MaxArguments, About: "For the command fault, the program to run and its arguments. They are not passed to a shell. Placeholders such as {node} and {pid} are replaced."},
		{Path: "faults[].heal", Shape: form.Command, Lo: 1, Hi: faults.MaxArguments, About: "For the command fault, the program and arguments that end the fault. It is written like the key run."},
		{Path: "faults[].down", Shape: form.Choice, Choices: []string{"off", "on"}, About: "For the command fault, whether the program ends the broker's process. With on, that exit is expected, and Pestle restarts the broker when the fault ends. The default is off."},
	}
}

// adminOptions holds the values of adminKeys in one entry of a scenario's faults list.
type adminOptions struct {
	version, action, value, names, topic string
	files, model                         string
	run, heal                            []string
	down                                 bool
}

func bindAdminOptions(v form.Values, at string) adminOptions {
	return adminOptions{
		version: v.Text(at + ".version"), action: v.Text(at + ".action"), value: v.Text(at + ".value"),
		names: v.Text(at + ".names"), topic: v.Text(at + ".topic"), files: v.Text(at + ".files"), model: v.Text(at + ".model"),
		run: v.List(at+".run", nil), heal: v.List(at+".heal", nil), down: v.Text(at+".down") == "on",
	}
}

// set copies the options to f.
func (o adminOptions) set(f *faults.Fault) {
	f.Version, f.Action, f.Argument, f.Names, f.Topic = o.version, o.action, o.value, o.names, o.topic
	f.Files, f.Model = o.files, o.model
	f.Run, f.Heal, f.Down = slices.Clone(o.run), slices.Clone(o.heal), o.down
}

// targetIsOptional reports whether a fault of kind k may omit the keys "target" and "for". It
// then hits a random broker.
func targetIsOptional(k faults.Kind) bool { return faults.IsOperation(k) || k == faults.Command }

// adminNeeds lists the capabilities that an administrative fault requires of the system.
func adminNeeds(f faults.Fault) []faultNeed {
	switch {
	case f.Kind == faults.Topics:
		return []faultNeed{{"kind", string(f.Kind), target.TopicAdmin}}
	case f.Kind == faults.Reassign && f.Topic == faults.TopicInternal:
		return []faultNeed{{"topic", f.Topic, target.ReassignInternal}}
	case f.Kind == faults.Reassign:
		return []faultNeed{{"kind", string(f.Kind), target.Reassign}}
	case f.Kind == faults.SetReplicas:
		return []faultNeed{{"kind", string(f.Kind), target.SetReplicas}}
	}
	return nil
}

// adminProblem checks the parameters of f that depend on the system under test. It returns
// the name of an invalid one and the reason as a clause, or two empty strings. grows says
// whether other faults add brokers.
func adminProblem(t Target, channels []string, f faults.Fault, grows bool) (param, why string) {
	kind, _ := t.Describe() // the zero Kind has no releases and no actions
	alone := !clustered(t) && !grows
	switch {
	case f.Program != "" && !kind.Own:
		return "program", "applies only to Pestle's own broker; name the new release with the key version"
	case f.Version != "" && kind.Own:
		return "version", "does not apply to Pestle's own broker; name the new binary with the key program"
	case f.Version != "" && !target.ValidVersion(f.Version):
		return "version", fmt.Sprintf("is %q; it must be a version such as 4.0.0", f.Version)
	case f.Kind == faults.Reassign && alone:
		return "kind", "is reassign, but the target has only one broker; set target.nodes, or add brokers first"
	case f.Kind == faults.SetReplicas && f.Count > int64(t.Size()) && !grows:
		return "count", fmt.Sprintf("is %d, but the target has only %s; set target.nodes, or add brokers first", f.Count, counted(int64(t.Size()), "broker"))
	case f.Kind != faults.Admin:
		return "", ""
	}
	var names []string
	for _, a := range kind.Actions {
		names = append(names, a.Name)
	}
	switch a, known := kind.Action(f.Action); {
	case len(names) == 0:
		return "kind", "is admin, but Pestle has no administrative actions for " + t.Kind + "; use a command fault to run the system's own tool"
	case !known:
		return "action", fmt.Sprintf("is %q; allowed for %s: %s", f.Action, t.Kind, strings.Join(names, ", "))
	case a.Cluster && alone:
		return "action", "is " + a.Name + ", but the target has only one broker; set target.nodes"
	case a.RecreatesChannel && f.Argument != "" && !slices.Contains(channels, f.Argument):
		return "value", fmt.Sprintf("is %q; it must be a channel of the workload: %s", f.Argument, strings.Join(channels, ", "))
	case a.NeedsValue && f.Argument == "":
		return "value", "is missing; set it to " + a.Value
	case a.Value == "" && !a.RecreatesChannel && f.Argument != "":
		return "value", "does not apply to the action " + a.Name
	}
	return "", ""
}

// adminRefusal returns why the system under test cannot carry out one of the plan's
// administrative faults or upgrades, or "" if it can.
func (p Plan) adminRefusal() string {
	grows := slices.ContainsFunc(p.Faults, func(f faults.Fault) bool { return f.Kind == faults.Add })
	for _, f := range p.Faults {
		// An optional fault may need brokers that another optional fault would have added.
		// The system then refuses it.
		if param, why := adminProblem(p.Target, p.Workload.channels(), f, grows || f.Maybe); param != "" {
			return fmt.Sprintf("the %s of fault %d %s", param, f.Ref, why)
		}
	}
	return ""
}

// commandDetails describes the programs of a command fault for the timetable.
func commandDetails(f faults.Fault) (parts []string) {
	if len(f.Run) > 0 {
		parts = append(parts, fmt.Sprintf("run %q", f.Run))
	}
	if len(f.Heal) > 0 {
		parts = append(parts, fmt.Sprintf("heal %q", f.Heal))
	}
	if f.Down {
		parts = append(parts, "takes the broker down")
	}
	return parts
}
