package described

import (
	"fmt"

	"pestle/internal/account"
	"pestle/systems"
	"pestle/systems/target"
)

// setUser makes a command run as the system file's user. It does nothing if the file names
// none, or if this process is not root and so cannot change users.
func (s *System) setUser(c *systems.Command) error {
	as, env, err := account.Find(s.file.User)
	if err != nil {
		return fmt.Errorf("%w: %w", ErrNoProgram, err)
	}
	c.User, c.Env = as, append(c.Env, env...)
	return nil
}

// handOver gives directories and their content to the system file's user, and checks that the
// user can reach them and the directory in which the commands run.
func (s *System) handOver(dirs ...string) error {
	var c systems.Command
	if err := s.setUser(&c); err != nil || c.User == nil {
		return err
	}
	for _, dir := range dirs {
		if err := account.Give(dir, c.User); err != nil {
			return fmt.Errorf("give %s to the user %s: %w", dir, s.file.User, err)
		}
	}
	for _, dir := range append(dirs, s.file.Dir) {
		if closed := account.FirstClosed(dir, c.User); closed != "" {
			return fmt.Errorf("%s: user: %s may not enter %s, and needs %s; allow that with chmod o+x, or work in another directory",
				target.SetupFailure, s.file.User, closed, dir)
		}
	}
	return nil
}
