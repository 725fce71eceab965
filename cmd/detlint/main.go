// Command detlint is a vet tool that checks that Pestle's deterministic packages (ring 0)
// stay deterministic. Package purity describes the rules and their limits, and lists the
// ring-0 packages.
//
//	go build -o /tmp/detlint ./cmd/detlint
//	go vet -vettool=/tmp/detlint ./...
//
// As a vet tool it exits with 0 if there are no findings. A finding gives the file, the
// line, the rule and an alternative. "detlint packages" prints the import paths of ring 0,
// one per line.
package main

import (
	"fmt"
	"os"

	"golang.org/x/tools/go/analysis/unitchecker"

	"pestle/cmd/internal/purity"
)

func main() {
	if len(os.Args) == 2 && os.Args[1] == "packages" {
		for _, p := range purity.Pestle {
			fmt.Println(p.Path)
		}
		return
	}
	unitchecker.Main(purity.New(purity.Pestle))
}
