package certs

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"pestle/internal/textfile"
)

// maxFileSize is the size limit of a PEM file, in bytes. A bundle of all public authorities
// takes about 200 KiB.
const maxFileSize = 4 << 20

// Files holds the paths of PEM files. Cert and Key must be both set or both empty, and may
// name the same file.
type Files struct {
	Cert string // certificate, followed by any intermediate certificates
	Key  string // private key of Cert, not encrypted
	CA   string // authorities that are trusted to sign the other side's certificate
}

// Bundle is the parsed content of Files. It is never modified.
type Bundle struct {
	Certificate *tls.Certificate // nil if Files.Cert is empty
	CAs         *x509.CertPool   // nil if Files.CA is empty

	caExpiry time.Time // when the last of the authorities expires
	issuers  chain     // of Certificate
}

// Load reads and parses the files once. It accepts expired and self-signed certificates,
// because judging them is the other side's job.
func Load(files Files) (*Bundle, error) {
	data, err := files.read()
	if err != nil {
		return nil, err
	}
	return files.parse(data)
}

// ClientConfig returns the configuration of a client that presents the certificate and
// trusts the authorities, or the system's if there are none.
func (b *Bundle) ClientConfig() *tls.Config {
	cfg := &tls.Config{MinVersion: tls.VersionTLS12, RootCAs: b.CAs}
	if b.Certificate != nil {
		// With Config.Certificates, a certificate of an authority that the server does not
		// list is withheld, and both sides then report a missing certificate.
		cfg.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return b.Certificate, nil }
	}
	return cfg
}

// contents holds the bytes of Files.
type contents struct{ cert, key, ca string }

func (f Files) read() (data contents, err error) {
	if (f.Cert == "") != (f.Key == "") {
		return data, errors.New("a certificate and its key must be given together")
	}
	if data.cert, err = readFile(f.Cert); err != nil {
		return data, fmt.Errorf("read the certificate: %w", err)
	}
	if data.key, err = readFile(f.Key); err != nil {
		return data, fmt.Errorf("read the key: %w", err)
	}
	if data.ca, err = readFile(f.CA); err != nil {
		return data, fmt.Errorf("read the CA file: %w", err)
	}
	return data, nil
}

func readFile(path string) (string, error) {
	if path == "" {
		return "", nil
	}
	file, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer file.Close()
	data, err := io.ReadAll(io.LimitReader(file, maxFileSize+1))
	if len(data) > maxFileSize {
		return "", fmt.Errorf("%s is larger than %d MiB; it must be a PEM file", path, maxFileSize>>20)
	}
	return string(textfile.Decode(data)), err
}

func (f Files) parse(data contents) (*Bundle, error) {
	var (
		b                      Bundle
		presented, authorities []*x509.Certificate
		err                    error
	)
	if f.Cert != "" {
		if presented, err = parseCertificates([]byte(data.cert)); err != nil {
			return nil, fmt.Errorf("certificate %s: %w", f.Cert, err)
		}
		pair, err := tls.X509KeyPair([]byte(data.cert), []byte(data.key))
		if err != nil {
			return nil, fmt.Errorf("key %s: %w; it must be the unencrypted PEM key of the certificate %s", f.Key, err, f.Cert)
		}
		b.Certificate = &pair
	}
	if f.CA != "" {
		if authorities, err = parseCertificates([]byte(data.ca)); err != nil {
			return nil, fmt.Errorf("CA file %s: %w", f.CA, err)
		}
		b.CAs = x509.NewCertPool()
		for _, ca := range authorities {
			b.CAs.AddCert(ca)
			if ca.NotAfter.After(b.caExpiry) {
				b.caExpiry = ca.NotAfter
			}
		}
	}
	if len(presented) > 0 {
		b.issuers = chainAbove(presented[0], presented[1:], authorities, 0)
	}
	return &b, nil
}

// parseCertificates returns the certificates in PEM data. It rejects an incomplete block,
// which package pem would skip, so that a half-written file does not replace a whole one.
// It skips a later certificate that Go cannot parse, as some in public bundles are.
func parseCertificates(data []byte) (list []*x509.Certificate, err error) {
	begun := bytes.Count(data, []byte("-----BEGIN "))
	for block, rest := pem.Decode(data); block != nil; block, rest = pem.Decode(rest) {
		begun--
		if block.Type != "CERTIFICATE" {
			continue
		}
		cert, err := x509.ParseCertificate(block.Bytes)
		if err == nil {
			list = append(list, cert)
		} else if len(list) == 0 {
			return nil, err
		}
	}
	switch {
	case begun > 0:
		return nil, errors.New("a PEM block is incomplete or damaged")
	case len(list) == 0:
		return nil, errors.New(`it contains no certificate; it must be in PEM format, starting with "-----BEGIN CERTIFICATE-----"`)
	}
	return list, nil
}

// VerifiedName returns the name in the other side's certificate: its common name, or else
// its first DNS name or URI. It returns "" if state is nil or the certificate was not
// verified against an authority.
func VerifiedName(state *tls.ConnectionState) string {
	if state == nil || len(state.VerifiedChains) == 0 {
		return ""
	}
	return nameOf(state.VerifiedChains[0][0])
}

func nameOf(cert *x509.Certificate) string {
	switch {
	case cert.Subject.CommonName != "":
		return cert.Subject.CommonName
	case len(cert.DNSNames) > 0:
		return cert.DNSNames[0]
	case len(cert.URIs) > 0:
		return cert.URIs[0].String()
	}
	return ""
}
