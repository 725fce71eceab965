package programs

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"pestle/internal/secret"
)

// class is the purpose of a file, as far as its name and mode tell.
type class string

const (
	code          class = "code"
	binary        class = "binary code"
	configuration class = "configuration"
	data          class = "data" // counts as configuration if the code mentions it
	other         class = ""
)

var (
	codeSuffixes = strings.Fields(`.py .js .mjs .cjs .jsx .ts .mts .tsx .rb .php .pl .pm .lua .sh .bash .go .rs .java .kt .kts .scala
		.groovy .gradle .clj .cs .fs .c .cc .cpp .h .hpp .ex .exs .erl .swift .dart .zig .hs .ml .jl .r .tcl .awk .sql .proto`)
	binarySuffixes        = strings.Fields(".jar .war .class .so .dll .wasm .beam .pyz .pex .phar .node")
	configurationSuffixes = strings.Fields(".toml .ini .cfg .conf .config .properties .mod .sum .lock .csproj .avsc")
	dataSuffixes          = strings.Fields(".json .yaml .yml .xml")

	configurationName = regexp.MustCompile(`^((config|settings|application|appsettings|package|pnpm-lock|tsconfig|composer|pom)\b.*\.(json|ya?ml|xml)|requirements.*\.txt|makefile|gemfile)$`)
)

func classify(info os.FileInfo) class {
	name := strings.ToLower(info.Name())
	switch suffix := filepath.Ext(name); {
	case slices.Contains(codeSuffixes, suffix):
		return code
	case slices.Contains(configurationSuffixes, suffix), configurationName.MatchString(name):
		return configuration
	case slices.Contains(dataSuffixes, suffix):
		return data
	case slices.Contains(binarySuffixes, suffix), info.Mode()&0o111 != 0:
		return binary
	}
	return other
}

// looksSecret reports whether only its owner can read a file, or its name suggests a secret.
func looksSecret(info os.FileInfo) bool {
	return info.Mode()&0o044 == 0 || secret.IsFileName(info.Name())
}
