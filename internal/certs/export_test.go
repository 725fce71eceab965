package certs

// Poll checks the files once, as Watch does periodically.
func (s *Store) Poll() error { return s.reload(false) }

// ParseCertificates exposes the PEM parser to the fuzz test.
var ParseCertificates = parseCertificates
