package external

import (
	"pestle/systems/internal/secure"
	"pestle/systems/target"
	"pestle/workload"
)

// AuthVariables returns the values of target.auth for a client program, as NAME=value. Secrets
// go only into the environment, because command lines are visible to others and are logged.
func AuthVariables(t target.Target) (env []string, err error) {
	if t.Auth == nil || len(t.Running) == 0 {
		return nil, nil
	}
	e := secure.Broker(workload.Broker{Address: t.Running[0].Address}, t.Auth)
	if err := e.CheckSources(); err != nil {
		return nil, err
	}
	set := func(name, value string) {
		if value != "" {
			env = append(env, "PESTLE_AUTH_"+name+"="+value)
		}
	}
	// CheckSources has reported the errors of these three.
	password, _ := e.Password()
	token, _ := e.Token()
	secured, _ := e.Config()
	for _, v := range [][2]string{
		{"USER", e.User}, {"PASSWORD", password}, {"TOKEN", token}, {"MECHANISM", e.Mechanism},
		{"CREDENTIALS_FILE", e.CredentialsFile}, {"VHOST", e.VHost}, {"CA", e.CA}, {"CERT", e.Cert}, {"KEY", e.Key},
	} {
		set(v[0], v[1])
	}
	if secured != nil {
		set("TLS", "true")
		set("SERVER_NAME", secured.ServerName)
	}
	if e.SkipVerify {
		set("SKIP_VERIFY", "true")
	}
	return env, nil
}
