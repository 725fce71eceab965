package outside

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha1" //nolint:gosec // the format of Java's key store prescribes it
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/binary"
	"encoding/pem"
	"fmt"
	"sync"
	"time"
)

// The names under which the services find the results of Authority.PEM and Authority.JavaStore.
const (
	PEMFile  = "ca.pem"
	JavaFile = "ca.jks"
)

// A certificate is valid for this long before and after its issue. That covers both the run's clock
// and the machine's, and stays below the 398 days that some clients allow.
const validity = 180 * 24 * time.Hour

// Authority issues the certificates of one run. Its key never leaves the memory of the harness.
type Authority struct {
	key         *ecdsa.PrivateKey
	certificate *x509.Certificate
	issued      sync.Map // a *tls.Certificate by host
}

func newAuthority() (*Authority, error) {
	own, err := issue(&x509.Certificate{
		Subject: pkix.Name{CommonName: "Pestle's stand-in for outside hosts"},
		IsCA:    true, KeyUsage: x509.KeyUsageCertSign | x509.KeyUsageCRLSign,
	}, nil)
	if err != nil {
		return nil, err
	}
	return &Authority{key: own.PrivateKey.(*ecdsa.PrivateKey), certificate: own.Leaf}, nil
}

// issue completes and signs a certificate for a new key. Without an authority, that key signs it.
func issue(template *x509.Certificate, by *Authority) (*tls.Certificate, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, fmt.Errorf("create a key: %w", err)
	}
	if by == nil {
		by = &Authority{key: key, certificate: template}
	}
	template.BasicConstraintsValid = true
	template.NotBefore = time.Now().Add(-validity)
	template.NotAfter = time.Now().Add(validity)
	signed, err := x509.CreateCertificate(rand.Reader, template, by.certificate, key.Public(), by.key)
	if err != nil {
		return nil, fmt.Errorf("create a certificate: %w", err)
	}
	leaf, err := x509.ParseCertificate(signed)
	return &tls.Certificate{Certificate: [][]byte{signed}, PrivateKey: key, Leaf: leaf}, err
}

func (a *Authority) certificateFor(host string) (*tls.Certificate, error) {
	if known, ok := a.issued.Load(host); ok {
		return known.(*tls.Certificate), nil
	}
	certificate, err := issue(&x509.Certificate{
		Subject: pkix.Name{Organization: []string{"Pestle"}}, DNSNames: []string{host},
		KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
	}, a)
	if err == nil {
		a.issued.Store(host, certificate)
	}
	return certificate, err
}

// PEM returns the authority's certificate.
func (a *Authority) PEM() []byte {
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: a.certificate.Raw})
}

// JavaStore returns a trust store with the authority's certificate, in the format JKS with the usual
// password "changeit". Numbers are big-endian, and each text follows its length in 2 bytes.
//
//	bytes  content
//	4      0xFEEDFEED
//	4      the version, 2
//	4      the number of entries, 1
//	4      the entry's type, 2 for a trusted certificate
//	text   its alias
//	8      its date, in Unix ms
//	text   "X.509"
//	4+n    the certificate's length and its DER encoding
//	20     the SHA-1 of the password in UTF-16, "Mighty Aphrodite", and all of the above
func (a *Authority) JavaStore() (store []byte) {
	for _, number := range []uint32{0xFEEDFEED, 2, 1, 2} {
		store = binary.BigEndian.AppendUint32(store, number)
	}
	store = append(store, "\x00\x06pestle"...)
	store = binary.BigEndian.AppendUint64(store, uint64(a.certificate.NotBefore.UnixMilli()))
	store = append(store, "\x00\x05X.509"...)
	store = binary.BigEndian.AppendUint32(store, uint32(len(a.certificate.Raw)))
	store = append(store, a.certificate.Raw...)
	const salt = "\x00c\x00h\x00a\x00n\x00g\x00e\x00i\x00t" + "Mighty Aphrodite"
	sum := sha1.Sum(append([]byte(salt), store...)) //nolint:gosec // as above
	return append(store, sum[:]...)
}
