package compose

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"maps"
	"os"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/docker/docker/api/types/container"

	"pestle/compose/internal/relocate"
	"pestle/compose/internal/stack"
	"pestle/internal/gap"
	"pestle/internal/ondisk"
)

// This file finds where a broker keeps its messages, and says what in the project makes a redeploy lose them.

// findStoreWithin bounds the search, which counts against the broker's time to shut down.
const findStoreWithin = 5 * time.Second

// store is where a broker kept its messages before a redeploy.
type store struct {
	stack.Storage
	file     string // a file with messages; "" if none was found
	folder   string // the directory that holds that file, and that is a volume or would need one
	hostName string
	user     string // the container's user if that is not root, and if the image lacks the folder
}

// printMessageFile runs in a broker's container. It prints the file with messages that was written last.
func printMessageFile() error {
	created, err := os.Stat("/etc/hostname") // what is older comes from the image or the project
	if err != nil {
		return err
	}
	_, err = fmt.Print(ondisk.LatestMessages("/", created.ModTime(), "/proc", "/sys", "/dev", relocate.Dir))
	return err
}

// findStore looks for the messages of a running broker, unless they have been found. It ignores errors, because
// the result is only for a hint.
func (r *containerReplacer) findStore(ctx context.Context, s *service) {
	r.mu.Lock()
	found := r.stores[s.Service]
	r.mu.Unlock()
	if found.file != "" {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, findStoreWithin)
	defer cancel()
	var output bytes.Buffer
	found.Storage = s.Storage
	if s.pod.process.exec(ctx, container.ExecOptions{Cmd: []string{programPath, InsideCommand, messagesTask}}, &output, io.Discard) == nil && output.Len() > 0 {
		found = r.describeStore(ctx, s, output.String())
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.stores[s.Service] = found
}

// describeStore returns the store that has a file. Outside the volumes, its folder is the outermost one that the
// broker has created.
func (r *containerReplacer) describeStore(ctx context.Context, s *service, file string) store {
	found := store{Storage: s.Storage, file: file, folder: s.Storage.Holder(file).Target}
	seen, err := r.engine.api.ContainerInspect(ctx, s.pod.process.id)
	if err == nil {
		found.hostName = seen.Config.Hostname
	}
	if found.folder != "" {
		return found
	}
	found.folder = path.Dir(file)
	changes, _ := r.engine.api.ContainerDiff(ctx, s.pod.process.id)
	isNew := false
	for _, c := range changes {
		if c.Kind == container.ChangeAdd && strings.HasPrefix(found.folder+"/", c.Path+"/") {
			found.folder, isNew = c.Path, true
		}
	}
	for _, v := range s.Storage.Volumes {
		if v.StandsIn && strings.HasPrefix(file, v.Target+"/") {
			found.folder = v.Target
		}
	}
	if err == nil && isNew && !slices.Contains([]string{"", "0", "root"}, strings.Split(seen.Config.User, ":")[0]) {
		found.user = seen.Config.User
	}
	return found
}

// The placeholders of a remedy.
const serviceMark, filesMark = "{service}", "{files}"

// remedies returns what puts the messages of a store at risk, each as sentences with placeholders.
func (s store) remedies() (list []string) {
	if !s.Holder(s.file).Lasts {
		list = append(list, s.volumeRemedy())
	}
	namesHost := func(part string) bool { return part == s.hostName || strings.HasSuffix(part, "@"+s.hostName) }
	if losesHostName(s.Storage) && s.hostName != "" && slices.ContainsFunc(strings.Split(strings.TrimPrefix(s.file, s.folder+"/"), "/"), namesHost) {
		list = append(list, "In {files}, there is no hostname for {service}. The broker keeps its messages under its host name, which changes with each new container. Set hostname.")
	}
	return list
}

func (s store) volumeRemedy() string {
	var others []string
	for _, v := range s.Volumes {
		if v.ForData {
			others = append(others, v.Target)
		}
	}
	remedy := "Mount a named volume at " + s.folder
	if s.user != "" {
		remedy += ", and let the user " + s.user + " write to it; a new one at that path belongs to root"
	}
	if others == nil {
		return fmt.Sprintf("In {files}, there is no named volume on the data folder of {service}, %s, so a new container starts without the messages. %s.", s.folder, remedy)
	}
	return fmt.Sprintf("In {files}, the volume of {service} is on the wrong path: it is at %s, but the messages are in %s, which a new container does not keep. %s. Or make the broker store its data in %s.",
		strings.Join(others, " and "), s.folder, remedy, others[0])
}

// remedies returns what makes the redeployed brokers lose their messages, each as sentences. Services with the same
// cause share them.
func (r *containerReplacer) remedies() (list []string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return wordRemedies(r.stores, r.layout.Plan.Compose.Files)
}

func wordRemedies(stores map[string]store, files []string) (list []string) {
	services, all := map[string][]string{}, slices.Sorted(maps.Keys(stores))
	located := slices.DeleteFunc(slices.Clone(all), func(service string) bool { return stores[service].file == "" })
	for _, service := range located {
		for _, remedy := range stores[service].remedies() {
			services[remedy] = append(services[remedy], service)
		}
	}
	if len(all) > 0 && len(located) == 0 {
		services["Pestle found no message in the files of {service}. In {files}, check that the broker stores its messages, that they are on a named volume, and that it has a hostname."] = all
	}
	for _, remedy := range slices.Sorted(maps.Keys(services)) {
		list = append(list, strings.NewReplacer(serviceMark, strings.Join(services[remedy], ", "), filesMark, strings.Join(files, " and ")).Replace(remedy))
	}
	return list
}

// gaps returns a note on the redeployed brokers whose host name should have changed, and could not.
func (r *containerReplacer) gaps() []gap.Gap {
	r.mu.Lock()
	defer r.mu.Unlock()
	kept := slices.DeleteFunc(slices.Sorted(maps.Keys(r.stores)), func(service string) bool {
		return r.stores[service].FixesHostName || !r.stores[service].SharesNetwork
	})
	if len(kept) == 0 {
		return nil
	}
	reason := "the redeploy did not change the host name of " + strings.Join(kept, ", ") + ", because another service shares that network"
	return []gap.Gap{gap.New(gap.Partial, "redeploy-of-host-name", reason).WithSwitch("set hostname in the project")}
}
