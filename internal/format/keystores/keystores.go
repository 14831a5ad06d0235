// Package keystores reads the key and trust stores that Java reads: PEM, PKCS12, JKS and JCEKS.
//
// It detects the format from the content, because Java opens a PKCS12 file as type JKS and the
// reverse, and operators rely on that. No error contains a key or a password.
package keystores

import (
	"bytes"
	"crypto"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
)

// Key is a private key with its certificate chain, the key's own certificate first.
type Key struct {
	Private crypto.Signer
	Chain   []*x509.Certificate
}

// Errors that a setting can correct.
var (
	ErrStorePassword = errors.New("the store password is incorrect, or the file is corrupt")
	ErrKeyPassword   = errors.New("the key password does not decrypt the private key")
)

var (
	errFormat   = errors.New("the file is not a PEM, PKCS12, JKS or JCEKS store")
	errCorrupt  = errors.New("the store is corrupt or truncated")
	errNoKey    = errors.New("the store has no private key")
	errMismatch = errors.New("no certificate belongs to the private key")
)

// store is the content of a binary store.
type store struct {
	keys     []keyEntry
	trusted  [][]byte // certificates, in DER
	password string   // that opened the store
}

type keyEntry struct {
	// open returns the key in PKCS #8, or garbage or ErrKeyPassword if the password is wrong.
	open func(password string) ([]byte, error)
	// certificates has the key's certificate and its issuers, and may have others. If several
	// belong to the key, the first is used.
	certificates [][]byte
	leaf         []byte // the key's certificate, if the store marks one
}

func parse(content []byte, password string) (*store, error) {
	if isJKS(content) {
		return parseJKS(content, password)
	}
	return parsePKCS12(content, password)
}

// Keys returns the private keys of a keystore. It tries keyPassword and then password on each key,
// and skips a key that it cannot use unless no other is left.
func Keys(content []byte, password, keyPassword string) ([]Key, error) {
	if isPEM(content) {
		key, err := PEMKeyPair(content, content, keyPassword)
		return []Key{key}, err
	}
	s, err := parse(content, password)
	if err != nil {
		return nil, err
	}
	if keyPassword == "" {
		keyPassword = s.password
	}
	var keys []Key
	err = errNoKey
	for _, entry := range s.keys {
		key, failure := entry.key(keyPassword)
		if errors.Is(failure, ErrKeyPassword) && keyPassword != s.password {
			key, failure = entry.key(s.password)
		}
		if failure != nil {
			err = failure
			continue
		}
		keys = append(keys, key)
	}
	if len(keys) == 0 && len(s.keys) > 0 && password == "" {
		return nil, ErrStorePassword
	}
	if len(keys) == 0 {
		return nil, err
	}
	return keys, nil
}

func (e *keyEntry) key(password string) (Key, error) {
	private, err := openKey(e.open, password)
	if err != nil {
		return Key{}, err
	}
	all, err := parseCertificates(e.certificates)
	if err != nil {
		return Key{}, err
	}
	at := indexOfLeaf(private, all)
	if at < 0 {
		return Key{}, errMismatch
	}
	return Key{private, chainOf(all[at], all)}, nil
}

func openKey(open func(string) ([]byte, error), password string) (crypto.Signer, error) {
	der, err := open(password)
	if err != nil {
		return nil, err
	}
	// A wrong password gives valid padding in 1 of 256 cases, and a stream cipher has no padding.
	if info, err := parseBER(der); err != nil || len(info.raw) != len(der) || len(info.children) < 3 {
		return nil, ErrKeyPassword
	}
	return signer(x509.ParsePKCS8PrivateKey(der))
}

// signer drops the parser's error, which may quote bytes of the key.
func signer(key any, err error) (crypto.Signer, error) {
	if s, ok := key.(crypto.Signer); ok && err == nil {
		return s, nil
	}
	return nil, errors.New("the private key is not a valid RSA, ECDSA or Ed25519 key; " +
		"DSA is not supported")
}

func indexOfLeaf(private crypto.Signer, certs []*x509.Certificate) int {
	public, ok := private.Public().(interface{ Equal(crypto.PublicKey) bool })
	return slices.IndexFunc(certs, func(c *x509.Certificate) bool {
		return ok && public.Equal(c.PublicKey)
	})
}

// chainOf follows the issuers of leaf through certs. Of several with the issuer's name, such as an
// old and a new CA, it prefers the one that has signed.
func chainOf(leaf *x509.Certificate, certs []*x509.Certificate) []*x509.Certificate {
	chain := []*x509.Certificate{leaf}
	for last := leaf; !bytes.Equal(last.RawIssuer, last.RawSubject); {
		var issuer *x509.Certificate
		for _, c := range certs {
			if !bytes.Equal(c.RawSubject, last.RawIssuer) || slices.ContainsFunc(chain, c.Equal) {
				continue
			}
			if issuer == nil || last.CheckSignatureFrom(issuer) != nil && last.CheckSignatureFrom(c) == nil {
				issuer = c
			}
		}
		if issuer == nil {
			break
		}
		chain, last = append(chain, issuer), issuer
	}
	return chain
}

// Trusted returns the certificates of a truststore. As in Java, these are the trusted entries and
// the certificate of each key, but not the rest of a key's chain.
//
// With an empty password the integrity check is skipped, and so are encrypted certificates. The
// result may then be empty.
func Trusted(content []byte, password string) ([]*x509.Certificate, error) {
	if isPEM(content) {
		return PEMCertificates(content)
	}
	s, err := parse(content, password)
	if err != nil {
		return nil, err
	}
	all := s.trusted
	for _, entry := range s.keys {
		if entry.leaf != nil {
			all = append(all, entry.leaf)
		}
	}
	return parseCertificates(all)
}

// parseCertificates skips a certificate that Go cannot parse unless no other is left. Bundles of
// public CAs have such certificates, and leaving one out trusts less.
func parseCertificates(all [][]byte) (certs []*x509.Certificate, err error) {
	for _, der := range all {
		c, failure := x509.ParseCertificate(der)
		if failure != nil {
			err = fmt.Errorf("invalid certificate: %w", failure)
			continue
		}
		certs = append(certs, c)
	}
	if len(certs) == 0 {
		return nil, err
	}
	return certs, nil
}
