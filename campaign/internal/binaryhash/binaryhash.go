// Package binaryhash computes the SHA-256 of a program, and remembers it in the user's cache directory.
// Hashing Pestle's binary takes longer than a short simulated run, and every run, campaign, worker
// and gate needs the result. A cache that is missing, damaged or read-only is never an error.
package binaryhash

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
)

// Of returns the SHA-256 of a file in hex. The file must not be in the course of being written,
// which Linux guarantees for a running program.
func Of(path string) (string, error) {
	file, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil {
		return "", err
	}
	return hashOnce(file, versionOf(info))
}

// hashOnce reads the content only if the cache lacks its version. The version "" is never cached.
func hashOnce(content io.Reader, version string) (string, error) {
	cache, err := os.UserCacheDir()
	if err != nil || version == "" {
		return hash(content)
	}
	// One byte names an entry, so there are at most 256. The directory is not inside the cache of the
	// installed systems, which a run with sudo would otherwise create for root.
	entry := filepath.Join(cache, "pestle-hashes", fmt.Sprintf("%02x", sha256.Sum256([]byte(version))[0]))
	saved, _ := os.ReadFile(entry) // a missing entry matches nothing
	sum, _, _ := strings.Cut(string(saved), " ")
	if string(saved) == formatEntry(sum, version) {
		return sum, nil
	}
	if sum, err = hash(content); err != nil {
		return "", err
	}
	// If these fail, the next process computes the hash again.
	_ = os.Mkdir(filepath.Dir(entry), 0o700)
	_ = os.WriteFile(entry, []byte(formatEntry(sum, version)), 0o600)
	return sum, nil
}

// formatEntry adds a checksum, which rejects both a torn entry and that of another version.
func formatEntry(sum, version string) string {
	return fmt.Sprintf("%s %x\n", sum, sha256.Sum256([]byte(sum+version)))
}

func hash(content io.Reader) (string, error) {
	sum := sha256.New()
	if _, err := io.Copy(sum, content); err != nil {
		return "", err
	}
	return hex.EncodeToString(sum.Sum(nil)), nil
}
