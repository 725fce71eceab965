package compat

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"time"
)

// addPythonAPI records the public names of the Python client, with their signatures.
func (f Facts) addPythonAPI(p Program) error {
	dir := filepath.Join(p.Source, "client", "python")
	return f.addPrinted(dir, "python3", "-B", filepath.Join(p.Testdata, "probe", "python_api.py"))
}

// addPrinted runs a program in dir, and adds the facts that it prints as a JSON object.
func (f Facts) addPrinted(dir, program string, arguments ...string) error {
	out := execute(dir, program, arguments...)
	if out.Code != 0 || json.Unmarshal(out.JSON(), &f) != nil {
		return fmt.Errorf("%s %s printed no facts: exit code %d\n%s", program, arguments, out.Code, out.Stderr)
	}
	return nil
}

// writeClients copies the source of a build's client libraries beside the programs that use them.
func writeClients(p Program, dir string) error {
	library := filepath.Join(dir, "go-client", "pestle")
	if err := errors.Join(os.RemoveAll(library), os.RemoveAll(filepath.Join(dir, "python-client", "pestle"))); err != nil {
		return err
	}
	if out := execute(dir, filepath.Join(p.Source, ".ci", "go-client"), library); out.Code != 0 {
		return fmt.Errorf("copy the Go client: %v", out)
	}
	const goMod = "module service\n\ngo 1.27\n\nrequire pestle v0.0.0\n\nreplace pestle => ./pestle\n"
	return errors.Join(
		os.RemoveAll(filepath.Join(library, "docs")),
		writeFile(filepath.Join(dir, "go-client", "go.mod"), []byte(goMod)),
		os.CopyFS(filepath.Join(dir, "python-client", "pestle"), os.DirFS(filepath.Join(p.Source, "client", "python", "pestle"))),
	)
}

// readGoClient records what a program with the Go client in dir gets from the broker.
func readGoClient(p Program, dir string) (Facts, error) {
	service := filepath.Join(dir, "service")
	if err := goBuild(dir, dir, nil, service, "."); err != nil {
		return nil, err
	}
	return serveClient(p, dir, service)
}

// readPythonClient is like readGoClient, for the Python client.
func readPythonClient(p Program, dir string) (Facts, error) {
	return serveClient(p, dir, "python3", "-B", "service.py")
}

// serveClient starts a broker with TLS, a token and the topics that the client programs expect.
// It then runs one such program, whose last argument is the broker's address.
func serveClient(p Program, dir, program string, arguments ...string) (Facts, error) {
	const token = "service"
	f, c := Facts{}, newCluster(p, dir)
	c.fail(writeCertificate(dir))
	c.fail(writeFile(filepath.Join(dir, "access.list"), fmt.Appendf(nil, "token service sha256=%s admin:*\n", tokenHash(token))))
	c.start("--access-file access.list --tls-cert broker.crt --tls-key broker.key --https-address 127.0.0.1:0", 1)
	c.awaitHealth()
	for _, r := range []struct{ path, body string }{
		{"/topic/create?topic=orders&partitions=3", ""},
		{"/channel/create?topic=orders&channel=billing", ""},
		{"/channel/policy?topic=orders&channel=billing", `{"ordered": true, "max_attempts": 5, "backoff": "1ms"}`},
		{"/topic/create?topic=jobs", ""},
		{"/channel/create?topic=jobs&channel=worker", ""},
	} {
		c.post(r.path, r.body, bearer(token)...)
	}
	if c.err == nil {
		c.fail(f.addPrinted(dir, program, append(arguments, c.nodes[1].tcp)...))
	}
	return f, c.close()
}

// writeCertificate writes a self-signed certificate for 127.0.0.1 as broker.crt and broker.key.
func writeCertificate(dir string) error {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return err
	}
	template := &x509.Certificate{
		Subject: pkix.Name{CommonName: "broker"}, IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)},
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(decades),
	}
	certificate, certificateErr := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	private, keyErr := x509.MarshalPKCS8PrivateKey(key)
	return errors.Join(certificateErr, keyErr,
		writeFile(filepath.Join(dir, "broker.crt"), pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certificate})),
		writeFile(filepath.Join(dir, "broker.key"), pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: private})),
	)
}
