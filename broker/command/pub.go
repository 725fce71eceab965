package command

import (
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"pestle/broker/internal/nsqtool"
	"pestle/internal/cli"
	"pestle/internal/format"
)

// pubFlags holds the flags of pestle pub.
type pubFlags struct {
	toolFlags
	publisher       nsqtool.Publisher
	delimiter, mode string
}

func pubCommand() *cobra.Command {
	var f pubFlags
	cmd := &cobra.Command{
		Use:   "pub",
		Short: "Publish the lines of standard input, like to_nsq",
		Long: `Publish each line of standard input as a message, in order, like to_nsq. Empty
lines are skipped. The exit code is 0 only if every message was acknowledged;
otherwise the error names the first line that was not.`,
		Example: `  seq 100 | pestle pub --topic orders
  pestle pub --topic orders --lookupd-http-address 127.0.0.1:4151 --rate 500 < orders.ndjson`,
	}
	flags, p := cmd.Flags(), &f.publisher
	flags.StringVar(&p.Topic, "topic", "", "`name` of the topic")
	flags.StringVar(&f.delimiter, "delimiter", `\n`, "`byte` that ends a message, or an escape such as \\t or \\0")
	flags.Int64Var(&p.Rate, "rate", 0, "most `messages` a second; 0 for no limit")
	flags.StringVar(&f.mode, "mode", "", "`mode` for several brokers: all (each cluster or nsqd gets one copy; the default with --nsqd-tcp-address) or failover (one gets it)")
	flags.DurationVar(&p.RetryFor, "retry-for", 10*time.Second, "how long to repeat a failed publish, which can store it twice; 0 never repeats")
	flags.BoolVar(&f.json, "json", false, "print a summary as JSON at the end")
	f.defineOptions(flags, "producer-opt")
	return f.command(cmd, "tcp", f.run)
}

// parseDelimiter returns the byte that --delimiter stands for.
func parseDelimiter(text string) (byte, error) {
	value := text
	if text == `\0` {
		value = "\x00"
	} else if unquoted, err := strconv.Unquote(`"` + text + `"`); err == nil {
		value = unquoted
	}
	if len(value) != 1 {
		return 0, fmt.Errorf(`--delimiter is %q; it must be one byte, or an escape such as \t, \0 or \x1e`, text)
	}
	return value[0], nil
}

func (f *pubFlags) run(cmd *cobra.Command) (err error) {
	p := &f.publisher
	if err := checkNames("topic", p.Topic); err != nil {
		return err
	}
	if p.Delimiter, err = parseDelimiter(f.delimiter); err != nil {
		return err
	}
	switch {
	case p.Rate < 0 || p.RetryFor < 0:
		return errors.New("--rate and --retry-for must not be negative")
	case f.mode != "" && f.mode != "all" && f.mode != "failover":
		return fmt.Errorf("--mode is %q; it must be all or failover", f.mode)
	}
	p.Failover = f.mode == "failover" || f.mode == "" && f.lookupds != nil
	if p.Client, p.Source, err = f.connect(cmd); err != nil {
		return err
	}
	progress := cli.NewProgress(cmd.ErrOrStderr())
	shown := time.Now()
	p.Progress = func(count int64) {
		if progress.Terminal && count >= 1000 && time.Since(shown) >= progress.Interval() {
			shown = time.Now()
			progress.Redraw("published " + format.Counted(count, "message"))
		}
	}
	count, err := p.Run(cmd.Context(), cmd.InOrStdin())
	if progress.Done(); !f.json && (err == nil || count > 0) {
		progress.Line("published %s", format.Counted(count, "message"))
	}
	return f.summarize(cmd, map[string]any{"topic": p.Topic, "messages": count}, err)
}
