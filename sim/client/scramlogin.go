package client

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"crypto/sha512"
	"crypto/subtle"
	"encoding/base64"
	"errors"
	"hash"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/sasl"
)

// scramLogin is the client's side of one SCRAM exchange (RFC 5802). A broker only ever sees the
// salted password, so the simulator derives that with one HMAC: the 4,096 iterations of a real
// client would cost more than the rest of a run.
type scramLogin struct {
	scramUser
	password int
	nonce    string
	first    string // the first message, without its header
	verifier string // the server's expected final message; empty before its first one
}

func (u scramUser) mechanismName() string {
	return [...]string{1: "SCRAM-SHA-256", 2: "SCRAM-SHA-512"}[u.mechanism]
}

func (u scramUser) newHash() hash.Hash {
	if u.mechanism == 1 {
		return sha256.New()
	}
	return sha512.New()
}

func (u scramUser) hmac(key []byte, text string) []byte {
	m := hmac.New(u.newHash, key)
	m.Write([]byte(text))
	return m.Sum(nil)
}

func (u scramUser) saltedPassword(password int) []byte {
	return u.hmac([]byte("password"), strconv.Itoa(password))
}

// Name implements sasl.Mechanism.
func (l *scramLogin) Name() string { return l.mechanismName() }

// Authenticate implements sasl.Mechanism.
func (l *scramLogin) Authenticate(context.Context, string) (sasl.Session, []byte, error) {
	l.first = "n=" + strings.NewReplacer("=", "=3D", ",", "=2C").Replace(l.name) + ",r=" + l.nonce
	return l, []byte("n,," + l.first), nil
}

// Challenge implements sasl.Session.
func (l *scramLogin) Challenge(challenge []byte) (done bool, response []byte, err error) {
	if l.verifier != "" {
		if string(challenge) != l.verifier {
			return false, nil, errors.New("the broker's SCRAM signature is wrong")
		}
		return true, nil, nil
	}
	nonce, _, _ := strings.Cut(string(challenge), ",")
	final := "c=biws," + nonce
	signed, salted := l.first+","+string(challenge)+","+final, l.saltedPassword(l.password)
	clientKey, stored := l.hmac(salted, "Client Key"), l.newHash()
	stored.Write(clientKey)
	proof := l.hmac(stored.Sum(nil), signed)
	subtle.XORBytes(proof, proof, clientKey)
	l.verifier = "v=" + base64.StdEncoding.EncodeToString(l.hmac(l.hmac(salted, "Server Key"), signed))
	return false, []byte(final + ",p=" + base64.StdEncoding.EncodeToString(proof)), nil
}
