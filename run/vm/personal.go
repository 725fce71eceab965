package vm

import (
	"encoding/json"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"

	"pestle/run/vm/internal/message"
)

// privatePath matches the usual places of credentials, whatever their mode is.
var privatePath = regexp.MustCompile(`/\.[^/]+$|/\.(ssh|aws|kube|docker|gnupg|config)/|\.(env|key|creds|p12|jks)$|(?i)(secret|password|token|credential)s?(\.(txt|json|ya?ml))?$`)

// systemDirs hold the files of installed software.
var systemDirs = []string{"/usr", "/lib", "/lib64", "/bin", "/sbin", "/etc"}

// PersonalFiles returns the files with recorded contents that are not installed software, and those
// of them that look private. An image has no modes, so a file that is gone counts as private.
func (m Image) PersonalFiles() (personal, private []string) {
	var job message.Job
	_ = json.Unmarshal([]byte(m.Job), &job) // a damaged job has no working directory
	for _, path := range slices.Sorted(maps.Keys(m.Files)) {
		if m.Files[path].Hash == "" || within(path, message.Root) || within(path, message.Releases) {
			continue
		}
		inProject := strings.Trim(job.Dir, "/") != "" && within(path, job.Dir)
		own := inProject || !slices.ContainsFunc(systemDirs, func(dir string) bool { return within(path, dir) })
		info, err := os.Stat(path)
		if err == nil && info.Mode()&0o004 == 0 || own && (err != nil || privatePath.MatchString(path)) {
			own, private = true, append(private, path)
		}
		if own {
			personal = append(personal, path)
		}
	}
	return personal, private
}
