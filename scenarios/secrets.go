package scenarios

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"

	"pestle/internal/curl"
	"pestle/internal/rundir"
	"pestle/internal/secret"
	"pestle/systems/target"
)

// This file keeps secrets out of what a run stores. A sealed plan has a reference, such as
// __secret_DB_PASSWORD__, in the place of each secret. Only what starts programs reveals them.

// ErrMissingSecret means that a plan refers to a secret whose value is not known.
var ErrMissingSecret = errors.New("the value of a secret is missing")

// The fields of plan.json in which users write what they like. All others are public.
var (
	userLists = strings.Fields("command prepare list invariant pending run heal flags before start client kill stop pause resume arguments")
	userMaps  = strings.Fields("env headers files")
	userTexts = strings.Fields("url http log")
	// userData holds messages, in which a name such as account_key seldom marks a secret.
	userData = strings.Fields("template body")
)

func isUserText(at secret.Place) bool {
	switch {
	case at.InList:
		return slices.Contains(userLists, at.Field)
	case at.Field == "settings": // those of a system are choices
		return at.Owner == "ClientProgram"
	case at.Key != "":
		return slices.Contains(userMaps, at.Field)
	}
	return slices.Contains(userTexts, at.Field) || slices.Contains(userData, at.Field)
}

// Sealed returns the plan with a reference in the place of each secret, and the values in Secrets.
// It recognises the secrets that the plan marks, and those of this process's environment.
func (p Plan) Sealed() Plan { return p.sealedWith(nil) }

// sealedWith is like Sealed, and also replaces some further secrets.
func (p Plan) sealedWith(further []secret.Known) Plan {
	if !p.runsUserText() {
		return p
	}
	var finder secret.Finder
	public := p.search(&finder)
	finder.SearchEnvironment()
	finder.Add(further...)
	known := finder.Known()
	if len(known) == 0 {
		return p
	}
	sealer := secret.NewSealer(known, public)
	maps.Copy(sealer.Values, p.Secrets)
	sealer.Reserve(p.allText())
	isVariable := func(at secret.Place) bool { return at.Field == "env" }
	for _, isDue := range []func(secret.Place) bool{isVariable, isUserText} { // a variable has the first claim to its name
		p = secret.Rewrite(p, func(at secret.Place, text string) string {
			if !isDue(at) {
				return text
			}
			return sealer.Seal(at, text)
		})
	}
	if len(sealer.Values) > 0 {
		p.Secrets = sealer.Values
	}
	return p
}

// runsUserText reports whether a plan has a command, a flag or a variable. Most simulated plans
// have none, and need no search of the environment.
func (p Plan) runsUserText() (found bool) {
	secret.Rewrite(p, func(at secret.Place, text string) string {
		found = found || text != "" && isUserText(at)
		return text
	})
	return found
}

// search shows a finder what users have written into the plan, and returns the rest of its text.
func (p Plan) search(finder *secret.Finder) (public string) {
	var rest []string
	var commands [][]string
	secret.Rewrite(p, func(at secret.Place, text string) string {
		switch {
		case text == "":
		case !isUserText(at):
			rest = append(rest, text)
		case at.InList && at.Previous != "":
			commands[len(commands)-1] = append(commands[len(commands)-1], text)
		case at.InList:
			commands = append(commands, []string{text})
		case at.Field == "files":
			finder.SearchFile(text)
		case at.Field == "headers":
			finder.SearchText(at.Key + ": " + text)
			finder.SearchVariable(at.Key, text)
		case slices.Contains(userData, at.Field):
			finder.SearchData(text)
		default:
			finder.SearchVariable(at.Key, text)
		}
		return text
	})
	for _, words := range commands {
		finder.SearchCommand(words)
	}
	return strings.Join(rest, " ")
}

// Revealed returns the plan with the value of each reference, which comes from Secrets or else from
// the variable of that name. If one is missing, the error matches ErrMissingSecret, and the plan
// has all other values.
func (p Plan) Revealed() (Plan, error) {
	used := map[string]string{}
	var missing []string
	lookUp := func(name string) (string, bool) {
		value := cmp.Or(p.Secrets[name], os.Getenv(name))
		if value == "" {
			missing = append(missing, name)
			return "", false
		}
		used[name] = value
		return value, true
	}
	p = secret.Rewrite(p, func(_ secret.Place, text string) string { return secret.Reveal(text, lookUp) })
	if len(used) > 0 {
		p.Secrets = used
	}
	if len(missing) == 0 {
		return p, nil
	}
	slices.Sort(missing)
	missing = slices.Compact(missing)
	return p, fmt.Errorf("%w: set %s in the environment, or put the run's %s beside its %s",
		ErrMissingSecret, strings.Join(missing, ", "), rundir.SecretsName, rundir.PlanName)
}

// Hider returns what hides the secrets of a run: those of the plan, of this process's environment,
// of the variables and files that the plan names, and some more.
func (p Plan) Hider(more ...secret.Known) *secret.Hider {
	var finder secret.Finder
	finder.SearchEnvironment()
	finder.Add(p.KnownSecrets()...)
	finder.Add(more...)
	return secret.NewHider(finder.Known(), p.PublicText())
}

// KnownSecrets returns the secrets of the plan, and of the variables and files that it names.
func (p Plan) KnownSecrets() []secret.Known {
	var finder secret.Finder
	revealed, _ := p.Revealed() // no program can have got a missing value
	revealed.search(&finder)
	finder.Add(revealed.namedSecrets()...)
	auth := cmp.Or(p.Target.Auth, new(target.Auth))
	for _, name := range append(auth.Variables(), p.RequestVariables()...) {
		finder.Add(secret.Known{Before: name, Value: os.Getenv(name)})
	}
	for _, file := range []string{auth.PasswordFile, auth.TokenFile, auth.CredentialsFile, auth.Key} {
		finder.AddFileAt(file)
	}
	return finder.Known()
}

// SecretsOfFiles returns the secrets that the user's programs may read by themselves: those in the
// usual files of their directories, and in the files that their variables and arguments name.
func (p Plan) SecretsOfFiles() []secret.Known {
	var finder secret.Finder
	var dirs []string
	named := os.Environ() // NAME=PATH or FLAG=PATH, if it names a file
	secret.Rewrite(p, func(at secret.Place, text string) string {
		if at.Field == "dir" && text != "" {
			dirs = append(dirs, text)
		} else if at.Field == "env" {
			named = append(named, at.Key+"="+text)
		} else if at.InList && isUserText(at) {
			named = append(named, text, at.Previous+"="+text)
		}
		return text
	})
	for _, dir := range dirs {
		finder.SearchUsualFiles(dir)
		for _, pair := range named {
			name, path, _ := strings.Cut(pair, "=")
			finder.SearchNamedFile(name, path, dir)
		}
	}
	return finder.Known()
}

// PublicText returns the texts of the sealed plan, which are stored as they are. In a revealed
// plan, only Secrets may still show that a word is secret.
func (p Plan) PublicText() string { return p.sealedWith(p.namedSecrets()).allText() }

func (p Plan) namedSecrets() (list []secret.Known) {
	for _, name := range slices.Sorted(maps.Keys(p.Secrets)) {
		list = append(list, secret.Known{Before: name, Value: p.Secrets[name]})
	}
	return list
}

func (p Plan) allText() string {
	var texts []string
	secret.Rewrite(p, func(_ secret.Place, text string) string {
		texts = append(texts, text)
		return text
	})
	return strings.Join(texts, " ")
}

// RequestVariables lists the environment variables that the requests to a service use. It is for Pestle's own packages.
func (p Plan) RequestVariables() []string {
	demands := p.Demands()
	names := demands.Variables
	for _, command := range demands.Requests {
		names = append(names, curl.Variables(command)...)
	}
	slices.Sort(names)
	return slices.Compact(names)
}
