package keystores

import (
	"bytes"
	"crypto"
	"crypto/x509"
	"encoding/base64"
	"errors"
	"regexp"
	"slices"
	"strings"
)

// pemBlock matches more than encoding/pem does, as Kafka does. A block may be in one line, because
// a properties file joins lines that end in a backslash.
var pemBlock = regexp.MustCompile(`(?s)-+BEGIN\s+([A-Z0-9\s]+?)\s*-+(.*?)-+END`)

// isPEM reports whether content is text with a PEM block. A binary store has zero bytes.
func isPEM(content []byte) bool {
	return bytes.Contains(content, []byte("-BEGIN ")) && !bytes.Contains(content, []byte{0})
}

type block struct {
	label, body string
}

func blocks(text []byte, labelSuffix string) (all []block) {
	for _, m := range pemBlock.FindAllSubmatch(text, -1) {
		label := strings.Join(strings.Fields(string(m[1])), " ")
		if strings.HasSuffix(label, labelSuffix) {
			all = append(all, block{label, string(m[2])})
		}
	}
	return all
}

func (b block) der() ([]byte, error) {
	var text strings.Builder
	// An environment variable often has \n in place of line breaks.
	for line := range strings.Lines(strings.NewReplacer(`\n`, "\n", `\r`, "").Replace(b.body)) {
		if !strings.Contains(line, ":") { // not a header
			text.WriteString(strings.Join(strings.Fields(line), ""))
		}
	}
	der, err := base64.RawStdEncoding.DecodeString(strings.TrimRight(text.String(), "="))
	if err != nil {
		return nil, errors.New("a PEM block is not valid base64")
	}
	return der, nil
}

// PEMCertificates returns the certificates of a PEM text. There is at least one.
func PEMCertificates(text []byte) ([]*x509.Certificate, error) {
	var all [][]byte
	for _, b := range blocks(text, "CERTIFICATE") {
		der, err := b.der()
		if err != nil {
			return nil, err
		}
		if first, err := parseBER(der); err == nil {
			der = first.raw // OpenSSL appends attributes to a TRUSTED CERTIFICATE
		}
		all = append(all, der)
	}
	if len(all) == 0 {
		return nil, errors.New("the text has no PEM certificate")
	}
	return parseCertificates(all)
}

// PEMKey returns the first private key of a PEM text. password is for an encrypted key.
func PEMKey(text []byte, password string) (crypto.Signer, error) {
	all := blocks(text, "PRIVATE KEY")
	if len(all) == 0 {
		return nil, errors.New("the text has no PEM private key")
	}
	if strings.Contains(all[0].body, "DEK-Info:") {
		return nil, errors.New("the private key has OpenSSL's legacy encryption; " +
			"convert it with openssl pkcs8 -topk8")
	}
	der, err := all[0].der()
	if err != nil {
		return nil, err
	}
	switch all[0].label {
	case "RSA PRIVATE KEY":
		if key, err := x509.ParsePKCS1PrivateKey(der); err == nil {
			return key, nil
		}
	case "EC PRIVATE KEY":
		if key, err := x509.ParseECPrivateKey(der); err == nil {
			return key, nil
		}
	}
	// Kafka ignores the label. An encrypted key has two fields, and a plain one at least three.
	if info, err := parseBER(der); err == nil && len(info.children) == 2 {
		return openKey(encryptedKey(info), password)
	}
	return signer(x509.ParsePKCS8PrivateKey(der))
}

// PEMKeyPair joins a private key with its chain. Both may be the same text.
func PEMKeyPair(key, chain []byte, password string) (Key, error) {
	certs, err := PEMCertificates(chain)
	if err != nil {
		return Key{}, err
	}
	private, err := PEMKey(key, password)
	if err != nil {
		return Key{}, err
	}
	at := indexOfLeaf(private, certs)
	if at < 0 {
		return Key{}, errMismatch
	}
	return Key{private, slices.Concat(certs[at:at+1], certs[:at], certs[at+1:])}, nil
}
