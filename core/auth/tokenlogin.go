package auth

import "fmt"

// TokenRequest is how this node gets a token by which it logs in to others.
type TokenRequest struct {
	URL                   string // where an identity provider gives tokens out; file: is a file with a token
	Client, Secret, Scope string // for which it does
	Listener              string // whose other OAuth settings apply
}

// tokenLogin is the client's side of OAUTHBEARER.
type tokenLogin struct {
	token func() (string, error)
	begun bool
}

// NewTokenLogin is a login by a token, which may have to be asked for first.
func NewTokenLogin(token func() (string, error)) Login { return &tokenLogin{token: token} }

// Next shows the token. A server that does not take it says why, in JSON.
func (l *tokenLogin) Next(challenge []byte) ([]byte, bool, error) {
	if l.begun {
		if len(challenge) > 0 {
			return nil, false, fmt.Errorf("the server rejected the token: %.200q", challenge)
		}
		return nil, true, nil
	}
	l.begun = true
	token, err := l.token()
	if err != nil {
		return nil, false, err
	}
	return []byte("n,,\x01auth=Bearer " + token + "\x01\x01"), false, nil
}
