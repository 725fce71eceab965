package driver

import (
	"context"
	"fmt"
	"os"
	"path"
	"path/filepath"

	"pestle/faults"
	"pestle/internal/rundir"
	"pestle/internal/secret"
	"pestle/run/quiet"
	"pestle/scenarios"
	"pestle/services/app"
	"pestle/systems"
	"pestle/systems/catalog"
)

// PlanName is the name of the plan file in a run directory. The workload processes read it.
const PlanName = rundir.PlanName

// Layout describes a run's directory and the processes that a Host must be able to start.
type Layout struct {
	Plan      scenarios.Plan
	Dir       string // absolute path of the run directory, which holds plan.json, history/, logs/, state/ and data/<broker>/
	Processes []scenarios.Process
	Secrets   *secret.Hider // what the Host must hide in the logs; may be nil
}

// Site holds paths and addresses as a run's processes see them, for example from inside a
// container.
type Site struct {
	Program string                             // path of the Pestle binary
	Dir     string                             // the run directory
	Address func(broker int) systems.Endpoints // returns the endpoints of a broker, numbered from 1
	Flags   []string                           // flags for each Pestle broker, in addition to the plan's
	Quiet   string                             // path of the command with which a workload asks for a fault-free period
	Placer  Placer                             // describes the instances of an application; nil if the host runs none
}

// makeDirs creates the subdirectories of the run directory.
func (l Layout) makeDirs() error {
	dirs := []string{rundir.HistoryDir, rundir.LogsDir, rundir.StateDir}
	for _, p := range l.Processes {
		if p.Role == faults.Broker {
			dirs = append(dirs, filepath.Join(rundir.DataDir, p.Name))
		}
	}
	if l.Plan.Demands().HasService {
		dirs = append(dirs, filepath.Join(rundir.DataDir, app.SharedData))
	}
	for _, sub := range dirs {
		if err := os.MkdirAll(filepath.Join(l.Dir, sub), 0o755); err != nil {
			return fmt.Errorf("create the run directory: %w", err)
		}
	}
	return nil
}

// nodes lists the brokers.
func (l Layout) nodes(address func(int) systems.Endpoints) (list []systems.Node) {
	for _, p := range l.Processes {
		if p.Role == faults.Broker {
			list = append(list, systems.Node{
				Name: p.Name, Number: p.Number, Spare: p.Spare, Endpoints: address(p.Number),
				Certificates: systems.CertificateDir(l.Plan.Target, l.Dir), Auth: l.Plan.Target.Auth,
			})
		}
	}
	return list
}

// Prepare lets the system under test create the resources its nodes need, and returns the
// auxiliary processes that must run beside them.
func (l Layout) Prepare(ctx context.Context, at Site) ([]systems.Companion, error) {
	system, err := catalog.Open(l.Plan.Target)
	if err != nil {
		return nil, err
	}
	if err := system.Prepare(ctx, l.site(at)); err != nil {
		return nil, fmt.Errorf("prepare the system under test: %w", err)
	}
	return system.Companions(l.site(at))
}

func (l Layout) site(at Site) systems.Site {
	return systems.Site{Program: at.Program, Dir: at.Dir, Nodes: l.nodes(at.Address), Flags: at.Flags, Discovery: l.Plan.Workload.Discovery}
}

// Command returns the command that starts process p. It is the same for every restart.
func (l Layout) Command(p scenarios.Process, at Site) (systems.Command, error) {
	site := l.site(at)
	if p.Role == faults.Broker {
		system, err := catalog.Open(l.Plan.Target)
		if err != nil {
			return systems.Command{}, err
		}
		return system.Command(site.Nodes[p.Number-1], site)
	}
	if p.IsInstance() && l.Plan.Demands().IsUsers {
		return app.InstanceCommand(l.Plan.Service(), serviceSite(l.Plan.Target, site), at.Placer, p), nil
	}
	args := []string{
		at.Program, "workload", string(p.Role),
		"--plan", path.Join(at.Dir, PlanName), "--dir", at.Dir, "--name", p.Name,
	}
	for _, n := range site.Nodes {
		args = append(args, "--address", n.TCP)
	}
	env := []string{
		quiet.Variable + "=" + at.Quiet,
		quiet.DirVariable + "=" + path.Join(at.Dir, quiet.Dir),
	}
	if l.Plan.Demands().OwnInputs {
		env = append(env, app.SenderVariable(l.Plan.Service(), serviceSite(l.Plan.Target, site), at.Placer))
	}
	return systems.Command{Args: args, Env: env}, nil
}

// Traced returns the command line that starts an instance under a tracer, or nil if it needs none.
func (l Layout) Traced(p scenarios.Process, at Site, args []string) []string {
	return app.Traced(l.Plan.Service(), app.Site{Program: at.Program, Dir: at.Dir}, p, args)
}

// Follow creates the run's directories, and watches the instances of a project without running the plan.
func (l Layout) Follow(project Project) (*app.Follower, error) {
	if err := l.makeDirs(); err != nil {
		return nil, err
	}
	return app.Follow(l.Dir, project, l.Secrets)
}
