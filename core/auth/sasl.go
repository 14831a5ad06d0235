package auth

import (
	"errors"
	"math/rand/v2"
)

// The mechanisms by which a client can log in, by their SASL names.
const (
	Plain       = "PLAIN"
	ScramSHA256 = "SCRAM-SHA-256"
	ScramSHA512 = "SCRAM-SHA-512"
)

// Errors of an exchange. They do not say whether the name or the password was wrong: a client that
// guesses must not learn it.
var (
	ErrRefused   = errors.New("invalid credentials")
	ErrMalformed = errors.New("malformed message")
	ErrServer    = errors.New("the server's SCRAM signature is invalid: it does not have this " +
		"user's credential")
)

// Exchange is the server's side of one login. After an error, or once a user is known, it is over.
type Exchange interface {
	// Next takes the client's message and gives the answer to it. user is the one that has logged
	// in, or empty while the exchange goes on.
	Next(message []byte) (answer []byte, user string, err error)
}

// Users looks up the secrets of the users that may log in.
type Users struct {
	// Password is a user's for PLAIN.
	Password func(user string) (password string, ok bool)
	// Credential is a user's for a SCRAM mechanism; nil: none.
	Credential func(user, mechanism string) *Credential
}

// Begin is the server's side of a login by a mechanism; nil if there is no such mechanism. random
// is the source of secrets.
func Begin(mechanism string, users Users, random *rand.Rand) Exchange {
	if mechanism == Plain {
		return &plainServer{users.Password}
	}
	if hash := scramHash(mechanism); hash != nil {
		return &scramServer{hash: hash, credential: func(user string) *Credential { return users.Credential(user, mechanism) }, nonce: newNonce(random)}
	}
	return nil
}

// Login is the client's side: this node's, when it connects to another.
type Login interface {
	// Next takes the server's message, nil at first, and gives the answer to it; done: the server has nothing
	// more to prove. It can take a while, so it runs off the loop.
	Next(challenge []byte) (answer []byte, done bool, err error)
}

// NewLogin is a login by a mechanism that Begin knows.
func NewLogin(mechanism, user, password string, random *rand.Rand) Login {
	if hash := scramHash(mechanism); hash != nil {
		return &scramClient{hash: hash, user: user, password: password, nonce: newNonce(random)}
	}
	return &plainClient{user, password}
}

// nonceSize is the length of a nonce. Each letter has almost six random bits.
const nonceSize = 32

const nonceLetters = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_"

// newNonce draws a text that was never there before.
func newNonce(random *rand.Rand) string {
	nonce := make([]byte, nonceSize)
	for i := range nonce {
		nonce[i] = nonceLetters[random.Uint64()%uint64(len(nonceLetters))]
	}
	return string(nonce)
}
