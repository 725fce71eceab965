package command

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/spf13/cobra"

	"pestle/broker/server/datadir"
	"pestle/broker/state"
	"pestle/broker/step"
	"pestle/internal/cli"
	"pestle/internal/format"
)

// restoreFlags holds the flags of `pestle broker restore`.
type restoreFlags struct {
	data, cluster string
	node          uint64
	level         uint8
	json          bool
}

func restoreCommand() *cobra.Command {
	var f restoreFlags
	cmd := &cobra.Command{
		Use:   "restore FILE --data-path DIRECTORY",
		Short: "Prepare a node of a new cluster from a backup",
		Long: `Fill an empty data directory from a backup in FILE, or from standard input if FILE
is -. Then start the broker with the same --data-path, --node-id and --cluster.

The new cluster can have any size. Run the command once for each of its nodes, with
the same backup and the same --cluster. Nodes form a cluster only if both are the
same, and they never talk to the cluster that the backup came from. To repair one
node of a cluster that still works, use pestle cluster replace instead.

The whole backup is verified before anything is written. If the restore is
interrupted, no broker starts on the directory; run the command again.

Exit codes: 0 restored; 1 the backup is damaged, truncated or from a newer release;
2 the directory is not empty, or reading or writing failed; 64 usage error.`,
		Example: `  # a single node
  pestle broker restore monday.backup --data-path /var/lib/pestle
  pestle broker --data-path /var/lib/pestle

  # node 2 of three; do the same for nodes 1 and 3
  nodes=1=10.0.1.1:4160,2=10.0.1.2:4160,3=10.0.1.3:4160
  pestle broker restore monday.backup --data-path /var/lib/pestle --node-id 2 --cluster $nodes
  pestle broker --data-path /var/lib/pestle --node-id 2 --cluster $nodes --tcp-address :4150 --http-address :4151`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error { return f.run(cmd, args[0]) },
	}
	cmd.Flags().StringVar(&f.data, "data-path", "", "empty `directory` to restore into; it is created if it does not exist")
	cmd.Flags().Uint64Var(&f.node, "node-id", 1, "`ID` of this node in the new cluster")
	cmd.Flags().StringVar(&f.cluster, "cluster", "", "`nodes` of the new cluster, including this one: 1=host:port,2=host:port,3=host:port (default a single node)")
	cmd.Flags().Uint8Var(&f.level, "initial-feature-level", 0, "feature `level` of the new cluster, at least that of the backup (default the highest)")
	cmd.Flags().BoolVar(&f.json, "json", false, "print the result as one JSON object")
	return cmd
}

// config validates the flags and returns the configuration of the restored node.
func (f *restoreFlags) config() (cfg step.Config, err error) {
	cfg = step.Config{Node: f.node, InitialLevel: f.level}
	switch {
	case f.data == "":
		return cfg, errors.New("--data-path is required: give an empty directory to restore into")
	case f.node == 0:
		return cfg, errors.New("--node-id is 0; it must be at least 1")
	case f.level > state.MaxLevel:
		return cfg, fmt.Errorf("--initial-feature-level is %d; it must be 1 to %d", f.level, state.MaxLevel)
	case f.cluster == "":
		return cfg, nil
	}
	if cfg.Cluster, err = parseMembers(f.cluster); err != nil {
		return cfg, fmt.Errorf("--cluster %q: %w", f.cluster, err)
	}
	if !slices.ContainsFunc(cfg.Cluster, func(m step.Member) bool { return m.ID == f.node }) {
		return cfg, fmt.Errorf("--cluster %q does not list this node (--node-id %d)", f.cluster, f.node)
	}
	for _, m := range cfg.Cluster {
		if len(m.Address) > state.MaxAddress {
			return cfg, fmt.Errorf("--cluster: the address of node %d is longer than %d bytes", m.ID, state.MaxAddress)
		}
	}
	return cfg, nil
}

func (f *restoreFlags) run(cmd *cobra.Command, path string) error {
	cfg, err := f.config()
	if err != nil {
		return err
	}
	if err := checkRestoreTarget(f.data); err != nil {
		return cli.Failure(fmt.Errorf("cannot restore into %s: %w", f.data, err))
	}
	b, file, err := verifiedBackup(cmd, path)
	if err != nil {
		return err
	}
	defer file.Close()
	report := f.report(path, b.Summary())
	if f.level != 0 && f.level < report.Level {
		return fmt.Errorf("--initial-feature-level is %d, but the backup needs feature level %d", f.level, report.Level)
	}
	shown := cli.NewProgress(cmd.ErrOrStderr())
	dir, err := makeDataDir(f.data, 0o700)
	if err == nil {
		err = datadir.Restore(cmd.Context(), dir, cfg, b, file, shown.Counting("restoring", "messages"))
	}
	if shown.Done(); err != nil {
		return cli.Failure(fmt.Errorf("cannot restore %s into %s: %w; remove the cause and run the command again", backupName(path), f.data, err))
	}
	return report.print(cmd.OutOrStdout(), f.json, fmt.Sprintf("restored node %d in %s", f.node, f.data))
}

func (f *restoreFlags) report(path string, summary datadir.BackupSummary) backupReport {
	r := backupReport{File: path, BackupSummary: summary, DataPath: f.data, Start: f.startCommand(), NewLevel: cmp.Or(f.level, state.MaxLevel)}
	if r.AccessControl {
		r.Start += " --access-file ACCESS_FILE"
	}
	return r
}

// startCommand returns the command line that starts the restored node.
func (f *restoreFlags) startCommand() string {
	line := "pestle broker --data-path " + format.Quoted(f.data)
	if f.node != 1 || f.cluster != "" {
		line += fmt.Sprintf(" --node-id %d", f.node)
	}
	if f.cluster != "" {
		line += " --cluster " + format.Quoted(f.cluster)
	}
	if f.level != 0 && f.level < state.MaxLevel {
		line += fmt.Sprintf(" --initial-feature-level %d", f.level)
	}
	return line
}

// checkRestoreTarget returns an error unless path is missing or can be restored into. It
// changes nothing.
func checkRestoreTarget(path string) error {
	dir, err := datadir.OpenDir(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	return datadir.CheckRestorable(dir)
}

// makeDataDir opens a directory, after it has durably created it and its missing parents. The
// mode applies only to the directory itself.
func makeDataDir(path string, mode fs.FileMode) (datadir.FS, error) {
	path = filepath.Clean(path)
	dir, err := datadir.OpenDir(path)
	if !errors.Is(err, fs.ErrNotExist) || filepath.Dir(path) == path {
		return dir, err
	}
	parent, err := makeDataDir(filepath.Dir(path), 0o755)
	if err != nil {
		return nil, err
	}
	if err := os.Mkdir(path, mode); err != nil && !errors.Is(err, fs.ErrExist) {
		return nil, err
	}
	if err := parent.Sync(); err != nil {
		return nil, err
	}
	return datadir.OpenDir(path)
}

// verifiedBackup verifies a backup, and returns a file from which it can be read again. A
// backup that comes through a pipe is copied to a temporary file.
func verifiedBackup(cmd *cobra.Command, path string) (*datadir.Backup, *os.File, error) {
	in, err := openBackup(cmd, path)
	if err != nil {
		return nil, nil, err
	}
	var first io.Reader = in
	file, isFile := in.(*os.File)
	if !isFile || !canSeek(file) {
		defer in.Close()
		if file, err = os.CreateTemp("", "pestle-restore-*"); err != nil {
			return nil, nil, cli.Failure(fmt.Errorf("cannot keep a copy of the backup: %w; set TMPDIR, or give a regular file", err))
		}
		_ = os.Remove(file.Name()) // the file stays usable, and disappears however the process ends
		first = io.TeeReader(in, file)
	}
	b, err := inspectBackup(cmd, path, first)
	if err == nil {
		if _, err = file.Seek(0, io.SeekStart); err == nil {
			return b, file, nil
		}
		err = cli.Failure(err)
	}
	_ = file.Close() // its content no longer matters
	return nil, nil, err
}

func canSeek(f *os.File) bool {
	_, err := f.Seek(0, io.SeekCurrent)
	return err == nil
}
