// Package stored reads the directories of runs and campaigns, whichever release has written them.
//
// What it returns has today's form, so no other package asks which release wrote a file. The files
// named old_*.go hold all conversions. The package changes no file, and starts nothing.
package stored
