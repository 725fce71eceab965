//go:build linux

// Command tinybroker is a durable queue on one node, with one defect to order. It speaks the part of
// beanstalkd's protocol that Pestle's adapter uses, and takes beanstalkd's flags.
//
//	tinybroker -l 127.0.0.1 -p 11300 -b data -defect never-syncs
//
// Without a defect, it syncs each change before it answers, and exits if a write or a sync fails.
// It never frees disk space, so it is of use only in short tests.
package main

import (
	"flag"
	"fmt"
	"log"
	"net"
	"os"
	"os/signal"
	"slices"
	"syscall"
)

// defect is a mistake that the broker makes on purpose.
type defect string

const (
	sound             defect = ""
	keepsInMemory     defect = "keeps-in-memory"
	neverSyncs        defect = "never-syncs"
	trustsDirectIO    defect = "trusts-direct-io"
	skipsDirSync      defect = "skips-directory-sync"
	retriesSync       defect = "retries-failed-sync"
	ignoresWriteError defect = "ignores-write-errors"
	refusesTornTail   defect = "refuses-torn-tail"
	keepsAbandoned    defect = "keeps-abandoned-messages"
	endlessLeases     defect = "leases-never-expire"
	forgetsFinishes   defect = "forgets-finishes"
	stallsAtRestart   defect = "stalls-after-restart"
	savesLater        defect = "saves-failed-write-later"
	logsAndIgnores    defect = "ignores-write-errors-and-logs"
	rewritesInPlace   defect = "rewrites-in-place"
	awaitsReturn      defect = "waits-for-consumer"
	stopDropsHeld     defect = "stop-drops-held"
	delaysInMemory    defect = "delays-in-memory"
	skipsBigRecord    defect = "big-record"
	capsBacklog       defect = "backlog-cap"
	dropsUnsent       defect = "lost-on-send-error"
	locksOutGhost     defect = "ghost-session"
	strandsRequeued   defect = "failed-requeue-strands"
)

var allDefects = []defect{
	sound, keepsInMemory, neverSyncs, trustsDirectIO, skipsDirSync, retriesSync, ignoresWriteError,
	refusesTornTail, keepsAbandoned, endlessLeases, forgetsFinishes, stallsAtRestart,
	savesLater, logsAndIgnores, rewritesInPlace, awaitsReturn, stopDropsHeld, delaysInMemory,
	skipsBigRecord, capsBacklog, dropsUnsent, locksOutGhost, strandsRequeued,
}

func main() {
	host := flag.String("l", "0.0.0.0", "the `address` to listen on")
	port := flag.String("p", "11300", "the `port` to listen on")
	dir := flag.String("b", ".", "the `directory` of the journal")
	maxBody := flag.Int("z", 2<<20, "the largest message, in `bytes`")
	flag.Int("f", 0, "ignored")
	name := flag.String("defect", "", fmt.Sprintf("one of %q", allDefects))
	flag.Parse()
	log.Fatal(serve(net.JoinHostPort(*host, *port), *dir, *maxBody, defect(*name)))
}

// serve recovers the queue and answers clients. It returns only with an error.
func serve(address, dir string, maxBody int, d defect) error {
	if !slices.Contains(allDefects, d) {
		return fmt.Errorf("unknown defect %q; there are %q", d, allDefects)
	}
	j, records, err := openJournal(dir, d)
	if err != nil {
		return err
	}
	q := newQueue(j, records, d)
	go exitOnSignal(q)
	listener, err := listen(address, d)
	if err != nil {
		return err
	}
	for {
		conn, err := listener.Accept()
		if err != nil {
			return err
		}
		go func() {
			defer conn.Close()
			if err := newSession(q, conn, maxBody).run(); err != nil {
				log.Fatal(err)
			}
		}()
	}
}

// exitOnSignal stops the broker gracefully.
func exitOnSignal(q *queue) {
	stop := make(chan os.Signal, 1)
	signal.Notify(stop, syscall.SIGTERM)
	<-stop
	q.Lock() // for good, so that nothing changes any more
	if err := q.shutDown(); err != nil {
		log.Fatal(err)
	}
	os.Exit(0)
}
