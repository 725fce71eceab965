// Command headers reports each new if or switch header that hides an action. Run it in the root
// of a clone:
//
//	go run ./cmd/internal/headers
//
// A header may declare the value that it tests, or assign the err that it tests:
//
//	if n, ok := sizes[name]; ok {      // allowed
//	if err = save(); err != nil {      // allowed
//	if save(); done {                  // reported
//	if t.ready = !t.ready; t.ready {   // reported
//
// A header is new if release 0.5.0 does not have it. Uncommitted and untracked files count, and a
// header that has only moved, even to another file, is not new. The exit code is 1 if there are
// findings, and 2 after an error.
package main

import (
	"fmt"
	"io"
	"os"

	"pestle/cmd/internal/compat"
)

// lastExempt is the last release whose code need not follow the rule.
const lastExempt = "0.5.0"

func main() {
	found, err := report(os.Stdout, ".")
	if err != nil {
		fmt.Fprintln(os.Stderr, "headers:", err)
		os.Exit(2)
	}
	if found > 0 {
		os.Exit(1)
	}
}

// report prints the new headers of a clone that hide an action, and returns their number.
func report(out io.Writer, root string) (int, error) {
	base, err := compat.FindRelease(root, lastExempt)
	if err != nil {
		return 0, fmt.Errorf("find release %s; run this in the root of the repository: %w", lastExempt, err)
	}
	repository := clone(root)
	if !repository.hasCommit(base.Commit) {
		fmt.Fprintf(out, "No header was checked, because this clone lacks release %s; if it is shallow, run git fetch --unshallow.\n", lastExempt)
		return 0, nil
	}
	changed, err := repository.listChanged(base.Commit)
	if err != nil {
		return 0, err
	}
	before, err := findInFiles(changed, repository.readerAt(base.Commit))
	if err != nil {
		return 0, err
	}
	now, err := findInFiles(changed, repository.readWorkingTree)
	if err != nil {
		return 0, err
	}
	added := withoutOld(now, before)
	for _, h := range added {
		fmt.Fprintf(out, "%s:%d: the header %q hides an action; make that a statement of its own\n", h.file, h.line, h.text)
	}
	return len(added), nil
}
