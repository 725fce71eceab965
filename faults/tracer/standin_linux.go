package tracer

import (
	"fmt"
	"time"

	"golang.org/x/sys/unix"
)

// This file puts a socket of the tracer in the place of a connection's peer. The stand-in stays
// silent, or answers a request of HTTP with an error.

// requestTime is how long the peer still acknowledges data after the write at which a silence began.
// The whole request arrives, so the service waits for nothing but the reply.
const requestTime = time.Second

// silence says when TCP would end a silent connection.
type silence struct {
	began   int64
	limits  tcpLimits
	grace   time.Duration // data that is written within this time is acknowledged
	limit   time.Duration // the time after which TCP would end the connection, or 0 if it never would
	longest time.Duration // see Order.Longest
	inTime  time.Duration // see Order.InTime

	awaitsRequest bool // the write at which the silence began has not arrived yet
}

// wrote records that the service has written to the connection.
func (s *silence) wrote(now int64) {
	elapsed := time.Duration(now - s.began)
	if s.awaitsRequest {
		s.awaitsRequest = false
		s.grace = elapsed + requestTime
	}
	givesUp := elapsed + s.limits.sending
	if elapsed >= s.grace && (s.limit == 0 || givesUp < s.limit) {
		s.limit = givesUp
	}
}

func (s *silence) isOver(now int64) bool {
	endsInTime := s.limit > 0 && (s.inTime == 0 || s.limit <= s.inTime)
	return endsInTime && time.Duration(now-s.began) >= min(s.limit, s.longest)
}

func httpAnswer(f Fault) []byte {
	status := "503 Service Unavailable"
	if f == TooManyRequests {
		status = "429 Too Many Requests"
	}
	const format = "HTTP/1.1 %s\r\nContent-Type: text/plain\r\nContent-Length: %d\r\nRetry-After: 1\r\nConnection: close\r\n\r\n%s\n"
	return fmt.Appendf(nil, format, status, len(status)+1, status)
}

// standInForPeer connects a socket of the service, of which copied is a copy, to a stand-in.
func (s *service) standInForPeer(i *impairment, copied int, o Order) error {
	t := s.tracer
	var answer []byte
	if o.Fault == Silence {
		limits := readTCPLimits(copied)
		i.silence = silence{began: t.clock.Now(), limits: limits, limit: limits.idle, longest: o.Longest, inTime: o.InTime}
		i.silence.awaitsRequest = o.TID != 0
	} else {
		answer = httpAnswer(o.Fault)
	}
	s.stopThreads()
	standIn, err := divert(copied)
	if err != nil {
		return err
	}
	_ = unix.SetsockoptLinger(standIn, unix.SOL_SOCKET, unix.SO_LINGER, &unix.Linger{Onoff: 1}) // if it fails, closing sends no reset
	t.clock.AddStandIn(standIn)
	i.standIn, err = t.loop.Add(standIn, func(input []byte) (used int) {
		switch {
		case input == nil:
		case o.Fault == Silence:
			i.silence.wrote(t.clock.Now())
		case answer != nil:
			_, _ = i.standIn.Write(answer) // it fails if the service has closed the connection
			answer = nil
		}
		return len(input)
	})
	return err
}

// stopThreads returns when all threads of the service are stopped. It leaves their stops for the
// tracer's loop, which resumes them. It gives up on a thread that waits for a disk or has exited.
func (s *service) stopThreads() {
	const patience, pause = 200 * time.Millisecond, 50 * time.Microsecond
	isStopped := func(tid int) bool {
		var info unix.Siginfo
		err := unix.Waitid(unix.P_PID, tid, &info, unix.WEXITED|unix.WSTOPPED|unix.WNOHANG|unix.WNOWAIT|unix.WALL, nil)
		return err != nil || info.Signo != 0
	}
	var stopping []int
	for tid, th := range s.tracer.threads {
		if th.process.service == s && !th.waiting && !isStopped(tid) && unix.PtraceInterrupt(tid) == nil {
			stopping = append(stopping, tid)
		}
	}
	deadline := time.Now().Add(patience)
	for _, tid := range stopping {
		for !isStopped(tid) && time.Now().Before(deadline) {
			time.Sleep(pause)
		}
	}
}
