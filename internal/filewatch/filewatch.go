// Package filewatch tells a loop that files have been written, so that it need not poll them.
//
//	changes, stop := filewatch.Watch(historyDir, logDir)
//	defer stop()
//	for range changes {
//		readNewLines()
//	}
package filewatch
