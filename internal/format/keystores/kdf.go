package keystores

import (
	"bytes"
	"crypto/md5"
	"crypto/pbkdf2"
	"crypto/sha1"
	"crypto/sha256"
	"crypto/sha512"
	"encoding/binary"
	"fmt"
	"hash"
	"slices"
	"unicode/utf16"

	"golang.org/x/crypto/scrypt"
)

const (
	oidPBKDF2 = "1.2.840.113549.1.5.12"
	oidScrypt = "1.3.6.1.4.1.11591.4.11"

	maxIterations = 5_000_000 // Java's limit
	maxScryptCost = 1 << 20   // the product of N, r and p: at most 128 MiB
	maxKeySize    = 64
)

var digests = map[string]func() hash.Hash{
	"1.2.840.113549.2.5":     md5.New,
	"1.3.14.3.2.26":          sha1.New,
	"2.16.840.1.101.3.4.2.1": sha256.New,
	"2.16.840.1.101.3.4.2.2": sha512.New384,
	"2.16.840.1.101.3.4.2.3": sha512.New,
	"2.16.840.1.101.3.4.2.4": sha256.New224,
	"2.16.840.1.101.3.4.2.5": sha512.New512_224,
	"2.16.840.1.101.3.4.2.6": sha512.New512_256,
}

var hmacs = map[string]func() hash.Hash{
	"1.2.840.113549.2.7":  sha1.New,
	"1.2.840.113549.2.8":  sha256.New224,
	"1.2.840.113549.2.9":  sha256.New,
	"1.2.840.113549.2.10": sha512.New384,
	"1.2.840.113549.2.11": sha512.New,
	"1.2.840.113549.2.12": sha512.New512_224,
	"1.2.840.113549.2.13": sha512.New512_256,
}

func checkIterations(n int) error {
	if n > maxIterations {
		return fmt.Errorf("the store needs %d iterations to derive a key; the limit is %d",
			n, maxIterations)
	}
	return nil
}

// deriveKey runs PBKDF2 or scrypt. If size is 0, the parameters have it.
func deriveKey(kdf element, password string, size int) ([]byte, error) {
	params := kdf.at(1)
	salt, cost := params.at(0).bytes(), params.at(1).int()
	switch kdf.at(0).oid() {
	case oidPBKDF2: // (salt, iterations, optional size, optional HMAC)
		newHash := sha1.New
		if last := params.at(max(len(params.children)-1, 0)); last.tag == tagSequence {
			if newHash = hmacs[last.at(0).oid()]; newHash == nil {
				return nil, unsupported(last)
			}
		}
		if size == 0 {
			size = min(params.at(2).int(), maxKeySize)
		}
		if err := checkIterations(cost); err != nil {
			return nil, err
		}
		return pbkdf2.Key(newHash, password, salt, cost, size)
	case oidScrypt: // (salt, N, r, p)
		r, p := params.at(2).int(), params.at(3).int()
		if r == 0 || p == 0 || size == 0 || cost > maxScryptCost/r/p {
			return nil, fmt.Errorf("scrypt with N=%d, r=%d, p=%d: the product must be 2 to %d",
				cost, r, p, maxScryptCost)
		}
		return scrypt.Key([]byte(password), salt, cost, r, p, size)
	}
	return nil, unsupported(kdf)
}

// The purposes of pkcs12KDF.
const (
	purposeKey = 1
	purposeIV  = 2
	purposeMAC = 3
)

// nullPassword is an empty password that is encoded without its terminator, as .NET does.
const nullPassword = "\x00"

// pkcs12KDF is the function of RFC 7292, appendix B.2.
func pkcs12KDF(
	newHash func() hash.Hash, password string, salt []byte, iterations int, purpose byte, size int,
) []byte {
	h := newHash()
	v := h.BlockSize()
	fill := func(b []byte) []byte { // repeats b up to a multiple of v bytes
		n := (len(b) + v - 1) / v * v
		return bytes.Repeat(b, n/max(len(b), 1)+1)[:n]
	}
	input := fill(salt)
	if password != nullPassword {
		input = slices.Concat(input, fill(utf16BE(password+"\x00")))
	}
	var key []byte
	for len(key) < size {
		digest := rehash(h, slices.Concat(fill([]byte{purpose}), input), nil, iterations)
		key = append(key, digest...)
		addend := fill(digest)
		for block := range slices.Chunk(input, v) { // block += addend + 1
			for i, carry := v-1, 1; i >= 0; i-- {
				carry += int(block[i]) + int(addend[i])
				block[i], carry = byte(carry), carry>>8
			}
		}
	}
	return key[:size]
}

// jceksKDF returns the 24 bytes of the key and the 8 of the IV for PBEWithMD5AndTripleDES.
func jceksKDF(password string, salt []byte, iterations int) []byte {
	first, second := slices.Clone(salt[:4]), salt[4:]
	if bytes.Equal(first, second) {
		slices.Reverse(first)
	}
	half := func(salt []byte) []byte { return rehash(md5.New(), salt, []byte(password), iterations) }
	return slices.Concat(half(first), half(second))
}

// rehash replaces data with the digest of data and suffix, at least once.
func rehash(h hash.Hash, data, suffix []byte, times int) []byte {
	var digest []byte
	for range max(times, 1) {
		h.Reset()
		h.Write(data)
		h.Write(suffix)
		digest = h.Sum(digest[:0])
		data = digest
	}
	return digest
}

func utf16BE(s string) (b []byte) {
	for _, unit := range utf16.Encode([]rune(s)) {
		b = binary.BigEndian.AppendUint16(b, unit)
	}
	return b
}
