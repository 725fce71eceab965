package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"time"

	"github.com/spf13/cobra"

	"pestle/campaign/site"
)

// tokenVariable names the environment variable that holds the web UI's access token. A flag
// would expose the token to every user of the machine.
const tokenVariable = "PESTLE_TOKEN"

func serveCommand() *cobra.Command {
	listen := ""
	cmd := &cobra.Command{
		Use:   "serve [FOLDER]",
		Short: "Show runs, campaigns, findings and trends in a browser",
		Long: `Serve starts a web server that shows the campaigns, single runs, finding trends and
gate decisions in FOLDER (default "runs"). Running campaigns update live. The only
file it writes is FOLDER/history.db, as pestle history does. It creates FOLDER if
the first campaign has not done so yet.

By default the server accepts only local connections. To listen on another address,
set ` + tokenVariable + `; browsers then ask for that token as the password. The token
is sent unencrypted, so use a TLS proxy on untrusted networks.`,
		Example: `  # These need a free port, and run until Ctrl-C:
  pestle serve
  pestle serve campaigns --listen 127.0.0.1:9000
  ` + tokenVariable + `=$(cat token) pestle serve campaigns --listen :8080`,
		Args: func(cmd *cobra.Command, args []string) error {
			return cobra.MaximumNArgs(1)(cmd, historyArgs(args, false))
		},
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			folder, token := "runs", os.Getenv(tokenVariable)
			if args = historyArgs(args, false); len(args) > 0 {
				folder = args[0]
			}
			listener, err := net.Listen("tcp", listen)
			if err != nil {
				return fmt.Errorf("--listen %s: %w", listen, err)
			}
			defer listener.Close() // for early returns; the server also closes the listener
			if !listener.Addr().(*net.TCPAddr).IP.IsLoopback() && token == "" {
				return fmt.Errorf("--listen %s: this address is reachable from other machines; set %s to a password for visitors", listen, tokenVariable)
			}
			if os.Mkdir(folder, 0o755) == nil { // Open reports a folder that is still missing
				fmt.Fprintf(cmd.ErrOrStderr(), "created %s, which has no campaigns yet\n", folder)
			}
			s, err := site.Open(folder, token)
			if err != nil {
				return err
			}
			defer func() { err = errors.Join(err, s.Close()) }()
			fmt.Fprintf(cmd.ErrOrStderr(), "serving %s at http://%s; press Ctrl-C to stop\n", folder, listener.Addr())
			server := &http.Server{Handler: s, ReadHeaderTimeout: 10 * time.Second}
			defer context.AfterFunc(cmd.Context(), func() { _ = server.Close() })() // cutting off a response loses no data
			if err := server.Serve(listener); !errors.Is(err, http.ErrServerClosed) {
				return harness(err)
			}
			return nil
		},
	}
	cmd.Flags().StringVar(&listen, "listen", "127.0.0.1:8080", "address to listen on; port 0 picks a free port")
	return cmd
}
