package stored

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"pestle/campaign/result"
	"pestle/internal/format"
)

// Read reads the result of a finished campaign. The returned Command resumes the campaign
// in dir, even if the directory was moved.
func Read(dir string) (result.Campaign, error) {
	if err := checkEnded(dir); err != nil {
		return result.Campaign{}, err
	}
	c, err := result.Read(dir)
	if err != nil {
		return c, err
	}
	c.Command = withOut(c.Command, dir)
	return c, upgradeCampaign(dir, &c)
}

// withOut replaces the value of the --out flag, which is the last argument of a campaign's
// command line.
func withOut(command, dir string) string {
	const flag = " --out "
	quoted := false
	for i := 0; i < len(command); i++ {
		switch {
		case command[i] == '\'':
			quoted = !quoted
		case quoted:
		case command[i] == '\\':
			i++
		case strings.HasPrefix(command[i:], flag):
			return command[:i] + flag + format.Quoted(dir)
		}
	}
	return command
}

// checkEnded explains why a path that exists has no campaign.json.
func checkEnded(dir string) error {
	info, err := os.Stat(dir)
	switch {
	case err != nil || exists(filepath.Join(dir, result.Name)):
		return nil
	case !info.IsDir():
		return fmt.Errorf("%s is a file, not a campaign: pass the directories that pestle campaign --out wrote", dir)
	case exists(filepath.Join(dir, ResultsName)):
		return fmt.Errorf("the campaign in %s %w: it is still running or was killed; wait for it, or run its command again to resume it", dir, ErrUnfinished)
	case exists(filepath.Join(dir, "history.db")):
		return fmt.Errorf("%s is a folder of campaigns, not a campaign: pass the directories in it, as in %s", dir, filepath.Join(dir, "*"))
	}
	return nil
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

// AskedOf reconstructs the requested scenarios from a campaign's summary.
func AskedOf(c result.Campaign) []result.Asked {
	var list []result.Asked
	for _, s := range c.Scenarios {
		asked := result.Asked{Name: s.Name, File: s.File, World: s.World, Target: s.Target, Files: s.Files}
		for _, p := range s.Properties {
			if p.Required {
				asked.Required = append(asked.Required, p.Slug)
			}
		}
		list = append(list, asked)
	}
	return list
}
