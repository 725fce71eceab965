package datadir

import (
	"os"

	"golang.org/x/sys/unix"
)

func (d osDir) isUncached(name string, at, size int64) bool {
	f, err := os.Open(d.path(name))
	if err != nil {
		return false
	}
	defer f.Close()
	var pages unix.Cachestat_t
	if unix.Cachestat(uint(f.Fd()), &unix.CachestatRange{Off: uint64(at), Len: uint64(size)}, &pages, 0) != nil {
		return false // Linux has had this call since 6.5.
	}
	return 2*int64(pages.Cache)*int64(os.Getpagesize()) < size
}

func (d osDir) readUncached(name string, p []byte, at int64) (n int, err error) {
	f, err := os.OpenFile(d.path(name), os.O_RDONLY|unix.O_DIRECT, 0)
	if err != nil {
		return 0, err
	}
	defer f.Close()
	err = ignoringEINTR(f, func(fd int) error { n, err = unix.Pread(fd, p, at); return err })
	return n, err
}
