package command

import (
	"cmp"
	"compress/gzip"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"regexp"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"pestle/broker/internal/nsqtool"
	"pestle/internal/cli"
)

// gzipLinger is the default of --sync-interval with --gzip. Each sync ends a gzip member, and
// members with few messages compress badly.
const gzipLinger = time.Second

// toFileFlags holds the flags of pestle to-file.
type toFileFlags struct {
	consumerFlags
	archive nsqtool.Archive
	pattern string
	gzip    bool
}

func toFileCommand() *cobra.Command {
	var f toFileFlags
	cmd := &cobra.Command{
		Use:   "to-file",
		Short: "Append the messages of topics to files, like nsq_to_file",
		Long: `Append the messages of topics to files, one on each line, like nsq_to_file. A
message is finished only after it has been synced to disk, and no file is ever
overwritten. SIGHUP closes the current files.`,
		Example: `  pestle to-file --topic orders --output-dir archive
  pestle to-file --topic-pattern '^orders' --lookupd-http-address 127.0.0.1:4151 --output-dir archive --gzip --rotate-interval 10m`,
	}
	flags, a := cmd.Flags(), &f.archive
	f.define(flags)
	flags.StringVar(&f.consumer.Channel, "channel", "nsq_to_file", "`name` of the channel to consume")
	flags.StringVar(&f.pattern, "topic-pattern", "", "also consume the topics that match this regular `expression`; needs --lookupd-http-address")
	flags.DurationVar(&f.consumer.TopicRefresh, "topic-refresh", time.Minute, "time between two searches for --topic-pattern")
	flags.StringVar(&a.OutputDir, "output-dir", ".", "`directory` for the files")
	flags.StringVar(&a.WorkDir, "work-dir", "", "`directory` for the files that are still open (default: --output-dir)")
	flags.StringVar(&a.NameFormat, "filename-format", "<TOPIC>.<HOST><REV>.<DATETIME>.log", "`format` of the file names; <PID> is replaced too, and <REV> counts rotations")
	flags.StringVar(&a.TimeFormat, "datetime-format", "%Y-%m-%d_%H", "strftime `format` of <DATETIME>")
	flags.StringVar(&a.Host, "host-identifier", "", "`text` for <HOST>, in which <SHORT_HOST> and <HOSTNAME> are replaced (default: the short host name)")
	flags.BoolVar(&f.gzip, "gzip", false, "compress the files")
	flags.IntVar(&a.GzipLevel, "gzip-level", 6, "compression `level`, from 1 (fastest) to 9 (smallest)")
	flags.Int64Var(&a.RotateSize, "rotate-size", 0, "start a new file after this many `bytes`, before compression")
	flags.DurationVar(&a.RotateInterval, "rotate-interval", 0, "start a new file after this time")
	flags.DurationVar(&f.consumer.Linger, "sync-interval", 0, "longest wait for more messages before a sync (default: none, or 1s with --gzip)")
	flags.Bool("skip-empty-files", false, "no effect: a file is created only for a message")
	flags.String("log-prefix", "", "no effect: the log has no `prefix`")
	flags.BoolVar(&f.json, "json", false, "print a summary as JSON at the end")
	return f.command(cmd, "tcp", f.run)
}

// check validates the flags, and completes the consumer and the archive.
func (f *toFileFlags) check(cmd *cobra.Command) (err error) {
	c, a := &f.consumer, &f.archive
	switch {
	case a.GzipLevel < gzip.BestSpeed || a.GzipLevel > gzip.BestCompression:
		return fmt.Errorf("--gzip-level is %d; it must be from 1 to 9", a.GzipLevel)
	case a.RotateSize < 0 || a.RotateInterval < 0 || c.Linger < 0 || c.TopicRefresh < 0:
		return errors.New("--rotate-size, --rotate-interval, --sync-interval and --topic-refresh must not be negative")
	case f.pattern != "" && f.lookupds == nil:
		return errors.New("--topic-pattern needs --lookupd-http-address, which can be any Pestle node's HTTP address")
	case f.pattern != "":
		if c.Pattern, err = regexp.Compile(f.pattern); err != nil {
			return fmt.Errorf("--topic-pattern: %w", err)
		}
	}
	if !f.gzip {
		a.GzipLevel = 0
	} else if !cmd.Flags().Changed("sync-interval") {
		c.Linger = gzipLinger
	}
	if err := f.prepare(cmd); err != nil {
		return err
	}
	host, err := os.Hostname()
	if err != nil {
		return cli.Failure(err)
	}
	short, _, _ := strings.Cut(host, ".")
	a.Host = strings.NewReplacer("<SHORT_HOST>", short, "<HOSTNAME>", host).Replace(cmp.Or(a.Host, short))
	a.Now, a.Log = time.Now, c.Log
	return a.Check()
}

func (f *toFileFlags) run(cmd *cobra.Command) error {
	if err := f.check(cmd); err != nil {
		return err
	}
	a := &f.archive
	if err := a.Prepare(); err != nil {
		return cli.Failure(fmt.Errorf("prepare the directories: %w", err))
	}
	hangup := make(chan os.Signal, 1)
	signal.Notify(hangup, syscall.SIGHUP)
	defer signal.Stop(hangup)
	a.Reopen = hangup
	count, err := f.consumer.Run(cmd.Context(), a)
	if err = errors.Join(err, a.Close()); err == nil {
		a.Log.Info("stopped", "messages", count, "files", a.Files)
	}
	return f.summarize(cmd, map[string]any{"messages": count, "files": a.Files}, err)
}
