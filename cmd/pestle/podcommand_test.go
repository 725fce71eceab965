package main

import (
	"cmp"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// kubeObject has the fields of ConfigMaps and Jobs that the tests read.
type kubeObject struct {
	Data       map[string]string
	BinaryData map[string][]byte
	Spec       struct {
		Template struct{ Spec podSpec }
	}
}

type podSpec struct {
	Containers []struct {
		Name, WorkingDir string
		Args             []string
		VolumeMounts     []struct{ Name, MountPath string }
	}
	Volumes []struct {
		Name      string
		ConfigMap *struct {
			Name  string
			Items []struct{ Key, Path string }
		}
	}
}

// command returns a local process that emulates the pod's container. Local directories
// replace its mounts; volume is the directory for the persistent volume claim.
func (p podSpec) command(t *testing.T, index, volume string, configMap func(name string) kubeObject) *exec.Cmd {
	container, folders := p.Containers[0], map[string]string{}
	for _, v := range p.Volumes {
		if folders[v.Name] = volume; v.ConfigMap == nil {
			continue
		}
		folders[v.Name] = t.TempDir()
		files := configMap(v.ConfigMap.Name)
		for _, item := range v.ConfigMap.Items {
			mustWrite(t, filepath.Join(folders[v.Name], item.Path), files.Data[item.Key]+string(files.BinaryData[item.Key]))
		}
	}
	cmd := exec.CommandContext(t.Context(), "pestle")
	cmd.Dir = t.TempDir()
	for _, arg := range container.Args {
		// This is how the kubelet expands arguments.
		arg = regexp.MustCompile(`\$\$|\$\(JOB_COMPLETION_INDEX\)`).ReplaceAllStringFunc(arg, func(found string) string {
			return cmp.Or(map[string]string{"$$": "$"}[found], index)
		})
		for _, mount := range container.VolumeMounts {
			arg = strings.Replace(arg, "="+mount.MountPath+"/", "="+folders[mount.Name]+"/", 1)
			if mount.MountPath == container.WorkingDir {
				cmd.Dir = folders[mount.Name]
			}
		}
		cmd.Args = append(cmd.Args, arg)
	}
	return cmd
}
