package keystores

import (
	"bytes"
	"crypto/sha1"
	"crypto/subtle"
	"errors"
	"slices"
	"strings"

	"golang.org/x/crypto/cryptobyte"
)

// JKS and JCEKS have the same layout: magic, version, entries, and a SHA-1 digest. They differ in
// how they encrypt keys.
const (
	jksMagic   = "\xfe\xed\xfe\xed"
	jceksMagic = "\xce\xce\xce\xce"

	entryPrivateKey  = 1
	entryCertificate = 2
	entrySecretKey   = 3

	digestSalt = "Mighty Aphrodite" // part of the format
)

func isJKS(content []byte) bool {
	return bytes.HasPrefix(content, []byte(jksMagic)) || bytes.HasPrefix(content, []byte(jceksMagic))
}

// parseJKS returns the keys in the order of their aliases. An empty password skips the digest.
func parseJKS(content []byte, password string) (*store, error) {
	end := max(len(content)-sha1.Size, 0)
	digest := sha1.Sum(slices.Concat(utf16BE(password), []byte(digestSalt), content[:end]))
	if password != "" && subtle.ConstantTimeCompare(digest[:], content[end:]) == 0 {
		return nil, ErrStorePassword
	}
	r := &jksReader{rest: content[:end]}
	r.take(len(jksMagic))
	r.version = r.number(4)
	type aliased struct {
		alias string
		keyEntry
	}
	var keys []aliased
	s := &store{password: password}
	for left := r.number(4); left > 0 && !r.failed; left-- {
		kind, alias := r.number(4), string(r.prefixed(2))
		r.take(8) // creation time
		switch kind {
		case entryPrivateKey:
			keys = append(keys, aliased{alias, r.key()})
		case entryCertificate:
			s.trusted = append(s.trusted, r.certificate())
		case entrySecretKey:
			return nil, errors.New("the JCEKS store has a secret key, which is a serialized Java " +
				"object; convert it with keytool -importkeystore -deststoretype PKCS12")
		default:
			r.failed = true
		}
	}
	if r.failed || r.version != 1 && r.version != 2 {
		return nil, errCorrupt
	}
	slices.SortFunc(keys, func(a, b aliased) int { return strings.Compare(a.alias, b.alias) })
	for _, k := range keys {
		s.keys = append(s.keys, k.keyEntry)
	}
	return s, nil
}

// jksReader returns zero values after its first failure.
type jksReader struct {
	rest    cryptobyte.String
	version int
	failed  bool
}

func (r *jksReader) take(size int) (b []byte) {
	r.failed = r.failed || !r.rest.ReadBytes(&b, size)
	return b
}

func (r *jksReader) number(size int) (n int) {
	for _, b := range r.take(size) {
		n = n<<8 | int(b)
	}
	return n
}

func (r *jksReader) prefixed(size int) []byte { return r.take(r.number(size)) }

func (r *jksReader) certificate() []byte {
	if r.version == 2 {
		r.prefixed(2) // "X.509"
	}
	return r.prefixed(4)
}

func (r *jksReader) key() keyEntry {
	info, err := parseBER(r.prefixed(4))
	r.failed = r.failed || err != nil
	entry := keyEntry{open: encryptedKey(info)}
	for left := r.number(4); left > 0 && !r.failed; left-- {
		entry.certificates = append(entry.certificates, r.certificate())
	}
	if len(entry.certificates) > 0 {
		entry.leaf = entry.certificates[0]
	}
	return entry
}

// decryptJKS decrypts a key of a JKS store: a salt, the key XOR a chain of SHA-1 digests, and a
// checksum.
func decryptJKS(data []byte, password string) ([]byte, error) {
	if len(data) < 2*sha1.Size {
		return nil, errCorrupt
	}
	secret, end := utf16BE(password), len(data)-sha1.Size
	plain, stream := slices.Clone(data[sha1.Size:end]), [sha1.Size]byte(data)
	for at := 0; at < len(plain); at += sha1.Size {
		stream = sha1.Sum(slices.Concat(secret, stream[:]))
		subtle.XORBytes(plain[at:], plain[at:], stream[:])
	}
	if sha1.Sum(slices.Concat(secret, plain)) != [sha1.Size]byte(data[end:]) {
		return nil, ErrKeyPassword
	}
	return plain, nil
}
