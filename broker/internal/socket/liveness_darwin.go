package socket

import (
	"time"

	"golang.org/x/sys/unix"
)

// lossRecovery is TCPCI_FLAG_LOSSRECOVERY of <netinet/tcp.h>.
const lossRecovery = 1

func setRetransmitTimeout(fd int, after time.Duration) error {
	return unix.SetsockoptInt(fd, unix.IPPROTO_TCP, unix.TCP_RXT_CONNDROPTIME, max(1, int(after/time.Second)))
}

func retransmitting(fd int) (bool, error) {
	info, err := unix.GetsockoptTCPConnectionInfo(fd, unix.IPPROTO_TCP, unix.TCP_CONNECTION_INFO)
	return err == nil && info.Flags&lossRecovery != 0, err
}
