package auth

import (
	"crypto/hmac"
	"crypto/pbkdf2"
	"crypto/sha256"
	"crypto/sha512"
	"crypto/subtle"
	"encoding/base64"
	"fmt"
	"hash"
	"math/rand/v2"
	"strconv"
	"strings"
)

// Bounds of the iterations of a SCRAM credential, as Kafka has them.
const (
	MinIterations = 4096
	MaxIterations = 16384
)

// Credential is what a server keeps of a user's password. It suffices to check that a client knows
// the password, but not to log in as that user (RFC 5802, section 3).
type Credential struct {
	Salt, StoredKey, ServerKey []byte
	Iterations                 int
}

// scramHash is the hash of a SCRAM mechanism; nil for another one.
func scramHash(mechanism string) func() hash.Hash {
	switch mechanism {
	case ScramSHA256:
		return sha256.New
	case ScramSHA512:
		return sha512.New
	}
	return nil
}

// IsScram reports whether a mechanism is a SCRAM one.
func IsScram(mechanism string) bool { return scramHash(mechanism) != nil }

// SaltPassword takes a few milliseconds on purpose: it does not belong on the loop. Like Kafka it takes
// the password's bytes as they are.
func SaltPassword(mechanism, password string, salt []byte, iterations int) ([]byte, error) {
	newHash := scramHash(mechanism)
	return pbkdf2.Key(newHash, password, salt, iterations, newHash().Size())
}

// NewCredential is a user's credential by a SCRAM mechanism.
func NewCredential(mechanism string, salted, salt []byte, iterations int) *Credential {
	newHash := scramHash(mechanism)
	return &Credential{
		Salt: salt, Iterations: iterations,
		StoredKey: sum(newHash, mac(newHash, salted, "Client Key")), ServerKey: mac(newHash, salted, "Server Key"),
	}
}

// NewSalt draws one.
func NewSalt(random *rand.Rand) []byte { return []byte(newNonce(random)) }

func mac(newHash func() hash.Hash, key []byte, text string) []byte {
	m := hmac.New(newHash, key)
	m.Write([]byte(text))
	return m.Sum(nil)
}

func sum(newHash func() hash.Hash, p []byte) []byte {
	h := newHash()
	h.Write(p)
	return h.Sum(nil)
}

// scramServer is the server's side of SCRAM (RFC 5802), without channel binding.
type scramServer struct {
	hash       func() hash.Hash
	credential func(user string) *Credential
	nonce      string      // ours; from the first message on behind the client's
	theirs     string      // the client's alone
	known      *Credential // nil: the first message has not come
	user       string
	header     string // the client's, up to its name
	said       string // what both have signed: the client's first message and our answer
}

func (s *scramServer) Next(message []byte) ([]byte, string, error) {
	if s.known == nil {
		answer, err := s.first(string(message))
		return answer, "", err
	}
	answer, err := s.final(string(message))
	if err != nil {
		return nil, "", err
	}
	return answer, s.user, nil
}

// first is for "n,,n=user,r=nonce".
func (s *scramServer) first(message string) ([]byte, error) {
	parts := strings.SplitN(message, ",", 3)
	if len(parts) != 3 || parts[0] != "n" && parts[0] != "y" {
		return nil, ErrMalformed
	}
	s.header = message[:len(message)-len(parts[2])]
	fields := strings.Split(parts[2], ",")
	if len(fields) < 2 {
		return nil, ErrMalformed
	}
	user, hasUser := unescapeName(fields[0], "n=")
	nonce, hasNonce := strings.CutPrefix(fields[1], "r=")
	if !hasUser || user == "" || !hasNonce || nonce == "" {
		return nil, ErrMalformed
	}
	acting, hasActing := unescapeName(parts[1], "a=")
	if parts[1] != "" && !hasActing {
		return nil, ErrMalformed
	}
	if hasActing && acting != user { // no user may act for another (CVE-2017-12610)
		return nil, ErrRefused
	}
	known := s.credential(user)
	if known == nil {
		return nil, ErrRefused
	}
	s.known, s.user, s.theirs, s.nonce = known, user, nonce, nonce+s.nonce
	answer := "r=" + s.nonce + ",s=" + base64.StdEncoding.EncodeToString(known.Salt) + ",i=" + strconv.Itoa(known.Iterations)
	s.said = parts[2] + "," + answer
	return []byte(answer), nil
}

// final is for "c=biws,r=nonce,p=proof". The nonce must be ours, or an old exchange could be repeated
// (CVE-2024-56128). librdkafka before 2.6.1 puts its own before it once more, which does no harm.
func (s *scramServer) final(message string) ([]byte, error) {
	at := strings.LastIndex(message, ",p=")
	if at < 0 {
		return nil, ErrMalformed
	}
	fields := strings.Split(message[:at], ",")
	proof, err := base64.StdEncoding.DecodeString(message[at+len(",p="):])
	if err != nil || len(fields) < 2 {
		return nil, ErrMalformed
	}
	isOurs := fields[1] == "r="+s.nonce || fields[1] == "r="+s.theirs+s.nonce
	if fields[0] != "c="+base64.StdEncoding.EncodeToString([]byte(s.header)) || !isOurs {
		return nil, ErrRefused
	}
	signed := s.said + "," + message[:at]
	key := mac(s.hash, s.known.StoredKey, signed)
	if len(proof) != len(key) {
		return nil, ErrRefused
	}
	subtle.XORBytes(key, key, proof)
	if subtle.ConstantTimeCompare(sum(s.hash, key), s.known.StoredKey) != 1 {
		return nil, ErrRefused
	}
	return []byte("v=" + base64.StdEncoding.EncodeToString(mac(s.hash, s.known.ServerKey, signed))), nil
}

// unescapeName reads a name in which "=2C" is a comma and "=3D" an equals sign.
func unescapeName(field, prefix string) (name string, ok bool) {
	escaped, ok := strings.CutPrefix(field, prefix)
	if !ok || strings.Count(escaped, "=") != strings.Count(escaped, "=2C")+strings.Count(escaped, "=3D") {
		return "", false
	}
	return strings.NewReplacer("=2C", ",", "=3D", "=").Replace(escaped), true
}

var escapeName = strings.NewReplacer(",", "=2C", "=", "=3D")

// scramClient is the client's side.
type scramClient struct {
	hash           func() hash.Hash
	user, password string
	nonce          string
	begun          bool
	first          string // our first message, behind its header
	proof          []byte // that the server has to give; nil: its first message has not come
}

const scramHeader = "n,,"

func (c *scramClient) Next(challenge []byte) ([]byte, bool, error) {
	switch {
	case !c.begun:
		c.begun, c.first = true, "n="+escapeName.Replace(c.user)+",r="+c.nonce
		return []byte(scramHeader + c.first), false, nil
	case c.proof == nil:
		answer, err := c.answer(string(challenge))
		return answer, false, err
	}
	proof, ok := strings.CutPrefix(string(challenge), "v=")
	got, err := base64.StdEncoding.DecodeString(proof)
	if !ok || err != nil || subtle.ConstantTimeCompare(got, c.proof) != 1 {
		return nil, false, ErrServer
	}
	return nil, true, nil
}

// maxDemand is how many iterations a server may ask of us.
const maxDemand = 1_000_000

var errDemand = fmt.Errorf("the server's SCRAM iteration count is not in the range %d to %d",
	MinIterations, maxDemand)

// answer proves that we know the password, which takes a while.
func (c *scramClient) answer(challenge string) ([]byte, error) {
	fields := strings.Split(challenge, ",")
	if len(fields) < 3 {
		return nil, ErrMalformed
	}
	nonce, hasNonce := strings.CutPrefix(fields[0], "r=")
	encoded, hasSalt := strings.CutPrefix(fields[1], "s=")
	count, hasCount := strings.CutPrefix(fields[2], "i=")
	salt, err := base64.StdEncoding.DecodeString(encoded)
	iterations, err2 := strconv.Atoi(count)
	if !hasNonce || !hasSalt || !hasCount || err != nil || err2 != nil || !strings.HasPrefix(nonce, c.nonce) || nonce == c.nonce {
		return nil, ErrMalformed
	}
	if iterations < MinIterations || iterations > maxDemand {
		return nil, errDemand
	}
	salted, err := pbkdf2.Key(c.hash, c.password, salt, iterations, c.hash().Size())
	if err != nil {
		return nil, err
	}
	final := "c=" + base64.StdEncoding.EncodeToString([]byte(scramHeader)) + ",r=" + nonce
	signed := c.first + "," + challenge + "," + final
	key := mac(c.hash, salted, "Client Key")
	proof := mac(c.hash, sum(c.hash, key), signed)
	subtle.XORBytes(proof, proof, key)
	c.proof = mac(c.hash, mac(c.hash, salted, "Server Key"), signed)
	return []byte(final + ",p=" + base64.StdEncoding.EncodeToString(proof)), nil
}
