package keystores

import (
	"errors"
	"io/fs"
	"os"
	"strings"
)

// minEncodedKey is the length in base64 of the shortest private key, one for Ed25519 in PKCS #8.
const minEncodedKey = 64

// CheckFileName returns an error if a setting that should name a file has the file's content
// instead, as PEM or in base64. The error of opening such a "file" would print the private key.
func CheckFileName(name string) error {
	// In base64, a DER sequence starts with M, a JKS store with /u3+7Q and PEM with LS0tLS1.
	isEncoded := len(name) >= minEncodedKey && !strings.Contains(name, ".") &&
		(name[0] == 'M' || strings.HasPrefix(name, "/u3+7Q") || strings.HasPrefix(name, "LS0tLS1"))
	if !isEncoded && !strings.Contains(name, "-----BEGIN") {
		return nil
	}
	if _, err := os.Stat(name); err == nil || errors.Is(err, fs.ErrPermission) {
		return nil
	}
	return errors.New("the value must be the path of a file, but looks like a file's content")
}
