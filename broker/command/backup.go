package command

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"pestle/broker/server/datadir"
	"pestle/broker/state"
	"pestle/internal/brokerapi"
	"pestle/internal/cli"
	"pestle/internal/format"
)

// standardStream is the file name that means standard input or output.
const standardStream = "-"

// backupSilence is how long `pestle broker backup` waits for a node that sends nothing.
const backupSilence = 2 * time.Minute

// backupReport is the result that backup, verify-backup and restore print with --json.
type backupReport struct {
	File string `json:"file"`
	datadir.BackupSummary
	DataPath string `json:"data_path,omitempty"`     // only restore
	Start    string `json:"start_command,omitempty"` // only restore
	// NewLevel is the feature level of the restored cluster. Only restore sets it.
	NewLevel uint8 `json:"new_feature_level,omitempty"`
}

// print writes the report, as JSON or under the given headline.
func (r backupReport) print(out io.Writer, asJSON bool, headline string) error {
	if asJSON {
		return json.NewEncoder(out).Encode(r)
	}
	channels := 0
	for _, t := range r.Topics {
		channels += len(t.Channels)
	}
	text := fmt.Sprintf("%s: %s, %s, %s, %s\nbackup %.16s, taken at %s from node %d, feature level %d\n", headline,
		format.Counted(r.Messages, "message"), format.Counted(int64(len(r.Topics)), "topic"), format.Counted(int64(channels), "channel"),
		format.Counted(r.Bytes, "byte"), r.ID, r.Started.Format(time.RFC3339), r.Node, r.Level)
	if !r.LastWrite.IsZero() {
		text += "it comes from a data directory, and lacks what only other nodes had\n" + r.describeGroups()
	}
	if r.Unreadable > 0 {
		text += fmt.Sprintf("warning: the node could not read %s, which will never be delivered\n", format.Counted(r.Unreadable, "message"))
	}
	if r.Start != "" {
		text += r.describeAccess() + r.describeNewLevel() + "start the node with: " + r.Start + "\n"
	}
	_, err := io.WriteString(out, text)
	return err
}

// describeGroups says from when on each data group may lack messages.
func (r backupReport) describeGroups() (text string) {
	const mostNamed = 5
	for _, g := range r.Groups {
		lacks, topics := "everything that was published", strings.Join(g.Topics[:min(len(g.Topics), mostNamed)], ", ")
		if !g.NewestEntry.IsZero() {
			lacks = "what was published after " + g.NewestEntry.Format(time.RFC3339)
		}
		if more := len(g.Topics) - mostNamed; more > 0 {
			topics += fmt.Sprintf(" and %d more, which --json lists", more)
		}
		text += fmt.Sprintf("  group %d may lack %s to %s\n", g.Group, lacks, topics)
	}
	return text
}

// describeNewLevel says how to keep a restored cluster readable by an older release.
func (r backupReport) describeNewLevel() string {
	switch {
	case r.NewLevel < state.Level5:
		return fmt.Sprintf("the new cluster has feature level %d only if every node also starts with --initial-feature-level %[1]d\n"+
			"warning: below feature level %d, the message IDs that the old cluster gave out after the backup are used again\n", r.NewLevel, state.Level5)
	case r.NewLevel > r.Level:
		return fmt.Sprintf("the new cluster has feature level %d, which older releases cannot open; to keep level %d, restore into an empty directory with --initial-feature-level %[2]d\n", r.NewLevel, r.Level)
	}
	return ""
}

// describeAccess says what the operator must do to protect a restored cluster as the old one was.
func (r backupReport) describeAccess() string {
	var text strings.Builder
	if len(r.AccessRules) > 0 {
		text.WriteString("these access rules are valid again; repeat pestle token revoke for any that was revoked after the backup:\n")
	}
	for _, rule := range r.AccessRules {
		fmt.Fprintf(&text, "  %s %q %s\n", rule.Kind, rule.Name, strings.Join(rule.Allow, " "))
	}
	if r.AccessControl {
		text.WriteString("warning: the cluster had access control, so start every node with --access-file, which the backup does not include; without it, a node admits everybody or, if rules are listed above, nobody\n")
	}
	return text.String()
}

// backupFlags holds the flags of `pestle broker backup`.
type backupFlags struct {
	http               string
	directories        []string
	client             clientFlags
	force, lossy, json bool
}

func backupCommand() *cobra.Command {
	var f backupFlags
	cmd := &cobra.Command{
		Use:   "backup FILE",
		Short: "Copy the data of a broker or cluster to a file",
		Long: `Copy the topics, channels and unfinished messages of a running broker or cluster to
FILE, or to standard output if FILE is -. Ask any one node; clients keep working.

The backup has every message that was acknowledged and unfinished when it began.
A node that cannot confirm this with a majority of its cluster refuses.
The backup is verified as it arrives, and FILE appears only when it is complete and
on disk. Use pestle broker restore to start a new cluster from it.

With --data-path, the backup is written from the directory of a stopped node, which
is not modified. This recovers a cluster that has lost its majority for good. It
has everything that had reached that node. If several nodes are left, give all
their directories, and each Raft group is taken from the most recent one.

Exit codes: 0 the backup is complete; 1 the node refused or gave up, or a message
cannot be read; 2 the node cannot be reached, the directory cannot be opened, or
FILE cannot be written; 64 usage error.`,
		Example: `  pestle broker backup monday.backup --http 127.0.0.1:4151
  pestle broker backup survivor.backup --data-path /var/lib/pestle
  pestle broker backup latest.backup --force --json
  pestle broker backup - | gzip > monday.backup.gz`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error { return f.run(cmd, args[0]) },
	}
	cmd.Flags().StringVar(&f.http, "http", "127.0.0.1:4151", "`host:port` of a node's HTTP address")
	f.client.define(cmd.Flags())
	cmd.Flags().StringArrayVar(&f.directories, "data-path", nil, "data `directory` of a stopped node, to read instead of asking a running one; can be repeated")
	cmd.MarkFlagsMutuallyExclusive("http", "data-path")
	cmd.Flags().BoolVar(&f.force, "force", false, "replace FILE if it exists, once the new backup is complete")
	cmd.Flags().BoolVar(&f.lossy, "allow-unreadable", false, "complete the backup even if the node cannot read some message bodies from its disk")
	cmd.Flags().BoolVar(&f.json, "json", false, "print a description of the backup as one JSON object")
	return cmd
}

func (f *backupFlags) run(cmd *cobra.Command, path string) error {
	if err := checkAddress(hostPort(f.http)); err != nil {
		return fmt.Errorf("--http: %w", err)
	}
	if path == "" {
		return errors.New("FILE is empty; give the name of a new file, or - for standard output")
	}
	var b *datadir.Backup
	download := func(out io.Writer) (err error) {
		if len(f.directories) > 0 {
			b, err = f.copyDirectories(cmd, out)
		} else {
			b, err = f.download(cmd, out)
		}
		return err
	}
	var err error
	out, name := cmd.OutOrStdout(), path
	switch {
	case path != standardStream:
		err = writeNewFile(path, f.force, download)
	case f.json:
		return errors.New("--json needs a FILE, because with - the backup itself goes to standard output")
	case cli.IsTerminal(out):
		return errors.New("standard output is a terminal; redirect it, or give a FILE")
	default:
		err, out, name = download(out), cmd.ErrOrStderr(), "standard output"
	}
	if coded := (*cli.ExitError)(nil); errors.As(err, &coded) {
		return err
	} else if err != nil {
		return cli.Failure(fmt.Errorf("write the backup to %s: %w", name, err))
	}
	return backupReport{File: path, BackupSummary: b.Summary()}.print(out, f.json, "backed up to "+name)
}

// download copies a backup from the node to out and verifies it. Every error but a failed
// write is an *cli.ExitError.
func (f *backupFlags) download(cmd *cobra.Command, out io.Writer) (*datadir.Backup, error) {
	ctx, cancel := context.WithCancelCause(cmd.Context())
	defer cancel(nil)
	silence := time.AfterFunc(backupSilence, func() { cancel(fmt.Errorf("the node sent nothing for %v", backupSilence)) })
	defer silence.Stop()
	api, err := f.client.api(f.http, 0)
	if err != nil {
		return nil, &cli.ExitError{Code: cli.ExitUsage, Err: err}
	}
	resp, err := api.Open(ctx, brokerapi.Request{Method: http.MethodGet, Path: "/backup", Query: url.Values{"allow_unreadable": {strconv.FormatBool(f.lossy)}}})
	if err != nil {
		return nil, requestError(f.http, err)
	}
	defer resp.Body.Close()
	shown := cli.NewProgress(cmd.ErrOrStderr())
	defer shown.Done()
	stream := &backupCopier{in: resp.Body, out: out, silence: silence}
	b, err := datadir.InspectBackup(stream, shown.Counting("backing up", "messages"))
	switch {
	case stream.failed != nil:
		return nil, stream.failed
	case err != nil && ctx.Err() != nil:
		return nil, cli.Failure(fmt.Errorf("the backup from %s was abandoned: %w", f.http, context.Cause(ctx)))
	case err != nil:
		return nil, &cli.ExitError{Code: cli.ExitViolation, Err: fmt.Errorf("the backup from %s failed %w; try again, or choose another node with --http", f.http, err)}
	}
	return b, nil
}

// backupCopier is a reader that writes everything that it reads to out.
type backupCopier struct {
	in      io.Reader
	out     io.Writer
	silence *time.Timer // runs only while a read is waiting
	failed  error       // the error of a write
}

func (c *backupCopier) Read(p []byte) (int, error) {
	c.silence.Reset(backupSilence)
	n, err := c.in.Read(p)
	c.silence.Stop()
	if _, c.failed = c.out.Write(p[:n]); c.failed != nil {
		return 0, c.failed
	}
	return n, err
}

// writeNewFile creates a file with the output of write. The file gets its name only once it
// is complete and durable, and replaces another only if force is set.
func writeNewFile(path string, force bool, write func(io.Writer) error) error {
	exists := errors.New("the file exists; choose another name, or replace it with --force")
	switch info, err := os.Lstat(path); {
	case err != nil:
	case !info.Mode().IsRegular():
		return errors.New("the path is not a regular file; give the name of a new file, or - for standard output")
	case !force:
		return exists
	}
	dir, err := datadir.OpenDir(filepath.Dir(path))
	if err != nil {
		return fmt.Errorf("there is no directory %s", filepath.Dir(path))
	}
	f, err := os.CreateTemp(filepath.Dir(path), filepath.Base(path)+".partial-*")
	if err != nil {
		return err
	}
	defer func() { _ = os.Remove(f.Name()) }() // fails if the file was renamed
	if err = write(f); err == nil {
		err = f.Sync()
	}
	if err = errors.Join(err, f.Close()); err != nil {
		return err
	}
	if force {
		err = os.Rename(f.Name(), path)
	} else if err = os.Link(f.Name(), path); err != nil { // unlike a rename, a link never replaces a file
		if _, err := os.Lstat(path); !errors.Is(err, fs.ErrNotExist) {
			return exists
		}
		err = os.Rename(f.Name(), path) // the file system has no hard links
	}
	if err != nil {
		return err
	}
	return dir.Sync()
}

func verifyBackupCommand() *cobra.Command {
	var asJSON bool
	cmd := &cobra.Command{
		Use:   "verify-backup FILE",
		Short: "Check a backup without restoring it",
		Long: `Read a whole backup from FILE, or from standard input if FILE is -, and check it as
a restore would. With --json, also list every topic and channel with its number of
unfinished messages.

Exit codes: 0 the backup can be restored; 1 it is damaged, truncated or from a newer
release; 2 it cannot be read; 64 usage error.`,
		Example: `  pestle broker verify-backup monday.backup
  gunzip < monday.backup.gz | pestle broker verify-backup - --json`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			in, err := openBackup(cmd, args[0])
			if err != nil {
				return err
			}
			defer in.Close()
			b, err := inspectBackup(cmd, args[0], in)
			if err != nil {
				return err
			}
			return backupReport{File: args[0], BackupSummary: b.Summary()}.print(cmd.OutOrStdout(), asJSON, backupName(args[0])+" is intact")
		},
	}
	cmd.Flags().BoolVar(&asJSON, "json", false, "print a description of the backup as one JSON object")
	return cmd
}

// openBackup opens a backup file, or standard input.
func openBackup(cmd *cobra.Command, path string) (io.ReadCloser, error) {
	if path == standardStream {
		return io.NopCloser(cmd.InOrStdin()), nil
	}
	f, err := os.Open(path)
	if err != nil {
		return nil, cli.Failure(fmt.Errorf("cannot read the backup: %w", err))
	}
	return f, nil
}

// backupName returns the name under which messages refer to a backup that is being read.
func backupName(path string) string {
	if path == standardStream {
		return "standard input"
	}
	return path
}

// inspectBackup verifies a backup and shows the progress. Its error is an *cli.ExitError.
func inspectBackup(cmd *cobra.Command, path string, in io.Reader) (*datadir.Backup, error) {
	shown := cli.NewProgress(cmd.ErrOrStderr())
	defer shown.Done()
	b, err := datadir.InspectBackup(interruptible{cmd.Context(), in}, shown.Counting("verifying", "messages"))
	if unusable := (*datadir.BackupError)(nil); errors.As(err, &unusable) {
		return nil, &cli.ExitError{Code: cli.ExitViolation, Err: fmt.Errorf("%s, %w", backupName(path), err)}
	} else if err != nil {
		return nil, cli.Failure(fmt.Errorf("cannot read %s, %w", backupName(path), err))
	}
	return b, nil
}

// interruptible is a reader that fails once its context is done.
type interruptible struct {
	ctx context.Context
	in  io.Reader
}

func (r interruptible) Read(p []byte) (int, error) {
	if r.ctx.Err() != nil {
		return 0, context.Cause(r.ctx)
	}
	return r.in.Read(p)
}
