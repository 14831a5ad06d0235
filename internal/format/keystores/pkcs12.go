package keystores

import (
	"bytes"
	"crypto/hmac"
	"errors"
	"fmt"
	"slices"
)

// Object identifiers of RFC 7292.
const (
	oidData           = "1.2.840.113549.1.7.1"
	oidEncryptedData  = "1.2.840.113549.1.7.6"
	oidPlainKeyBag    = "1.2.840.113549.1.12.10.1.1"
	oidShroudedKeyBag = "1.2.840.113549.1.12.10.1.2"
	oidCertBag        = "1.2.840.113549.1.12.10.1.3"
	oidLocalKeyID     = "1.2.840.113549.1.9.21"
	oidPBMAC1         = "1.2.840.113549.1.5.14"        // RFC 9579
	oidJavaTrusted    = "2.16.840.1.113894.746875.1.1" // keytool marks trusted entries with it
)

// parsePKCS12 reads a PFX. An empty password skips the MAC and what it cannot decrypt.
func parsePKCS12(content []byte, password string) (*store, error) {
	pfx, err := parseBER(content)
	switch {
	case len(content) == 0:
		return nil, errors.New("the file is empty")
	case err != nil && content[0] == tagSequence:
		return nil, err
	case pfx.at(0).int() != 3 || pfx.at(1, 0).oid() != oidData:
		return nil, errFormat
	}
	body := pfx.at(1, 1, 0).bytes()
	if password, err = matchPassword(pfx.at(2), body, password); err != nil {
		return nil, err
	}
	safes, err := parseBER(body)
	if err != nil {
		return nil, err
	}
	var bags []element
	for _, safe := range safes.children {
		more, err := openSafe(safe, password)
		if err != nil && (password != "" || !errors.Is(err, ErrStorePassword)) {
			return nil, err
		}
		bags = append(bags, more...)
	}
	s := storeOf(bags)
	s.password = password
	return s, nil
}

// matchPassword returns the password of a file's MAC: the given one, or one of the two encodings
// of an empty one.
func matchPassword(mac element, body []byte, password string) (string, error) {
	if mac.tag == 0 {
		return password, nil
	}
	var err error
	for _, candidate := range slices.Compact([]string{password, "", nullPassword}) {
		if err = verifyMAC(mac, body, candidate); err == nil {
			return candidate, nil
		}
	}
	if password == "" {
		return "", nil
	}
	return "", err
}

// verifyMAC checks a MacData: ((algorithm, digest), salt, iterations).
func verifyMAC(mac element, body []byte, password string) error {
	algorithm := mac.at(0, 0)
	var key []byte
	var err error
	hash := digests[algorithm.at(0).oid()]
	switch {
	case algorithm.at(0).oid() == oidPBMAC1:
		if hash = hmacs[algorithm.at(1, 1, 0).oid()]; hash == nil {
			return unsupported(algorithm.at(1, 1))
		}
		key, err = deriveKey(algorithm.at(1, 0), password, 0)
	case hash == nil:
		return unsupported(algorithm)
	default:
		iterations := max(mac.at(2).int(), 1)
		if err = checkIterations(iterations); err == nil {
			key = pkcs12KDF(hash, password, mac.at(1).bytes(), iterations, purposeMAC, hash().Size())
		}
	}
	if err != nil {
		return err
	}
	h := hmac.New(hash, key)
	h.Write(body)
	if !hmac.Equal(h.Sum(nil), mac.at(0, 1).bytes()) {
		return ErrStorePassword
	}
	return nil
}

// openSafe returns the bags of a ContentInfo.
func openSafe(safe element, password string) ([]element, error) {
	switch safe.at(0).oid() {
	case oidData:
		bags, err := parseBER(safe.at(1, 0).bytes())
		return bags.children, err
	case oidEncryptedData:
		info := safe.at(1, 0, 1) // (type, algorithm, content)
		plain, err := decrypt(info.at(1), info.at(2).bytes(), password)
		if err != nil && !errors.Is(err, ErrKeyPassword) {
			return nil, err
		}
		bags, err := parseBER(plain)
		if err != nil || bags.tag != tagSequence || len(bags.raw) != len(plain) {
			return nil, ErrStorePassword
		}
		return bags.children, nil
	}
	return nil, fmt.Errorf("PKCS12 content type %s is not supported", safe.at(0).oid())
}

// storeOf groups bags, which are (type, value, attributes), into entries. It ignores other bags
// than keys and certificates.
func storeOf(bags []element) *store {
	s := &store{}
	var certs, keyIDs [][]byte
	for _, bag := range bags {
		if bag.at(0).oid() != oidCertBag {
			continue
		}
		der := bag.at(1, 0, 1, 0).bytes()
		certs, keyIDs = append(certs, der), append(keyIDs, attribute(bag, oidLocalKeyID).bytes())
		if attribute(bag, oidJavaTrusted).tag != 0 {
			s.trusted = append(s.trusted, der)
		}
	}
	for _, bag := range bags {
		entry, value := keyEntry{certificates: certs}, bag.at(1, 0)
		switch bag.at(0).oid() {
		case oidShroudedKeyBag:
			entry.open = encryptedKey(value)
		case oidPlainKeyBag:
			entry.open = func(string) ([]byte, error) { return value.raw, nil }
		default:
			continue
		}
		id := attribute(bag, oidLocalKeyID).bytes()
		at := slices.IndexFunc(keyIDs, func(other []byte) bool { return bytes.Equal(id, other) })
		if at >= 0 {
			entry.leaf, entry.certificates = certs[at], slices.Concat(certs[at:at+1], certs)
		}
		s.keys = append(s.keys, entry)
	}
	// openssl pkcs12 -nokeys marks no certificate, and such a file can only be a truststore.
	if len(s.keys) == 0 && len(s.trusted) == 0 {
		s.trusted = certs
	}
	return s
}

// attribute returns the first value of a bag's attribute.
func attribute(bag element, oid string) element {
	for _, a := range bag.at(2).children {
		if a.at(0).oid() == oid {
			return a.at(1, 0)
		}
	}
	return element{}
}
