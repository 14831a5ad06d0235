package tokens

import (
	"bytes"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"maps"
	"strings"
	"time"

	"github.com/golang-jwt/jwt/v5"
	"github.com/lockstep/lockstep/internal/format/keystores"
)

// assertion returns the JWT that identifies the client to the provider (RFC 7523, KIP-1139), or ""
// if the client uses a secret. It reads the files each time, because they are renewed.
func assertion(s settings, now time.Time) (string, error) {
	if name := s[assertionFile]; name != "" {
		text, err := readFile(name)
		if err != nil {
			return "", fmt.Errorf("%s: %w", assertionFile, err)
		}
		if text = bytes.TrimSpace(text); len(text) == 0 {
			return "", fmt.Errorf("%s: %s is empty", assertionFile, name)
		}
		return string(text), nil
	}
	if s[assertionKey] == "" {
		return "", nil
	}
	text, err := readFile(s[assertionKey])
	if err != nil {
		return "", fmt.Errorf("%s: %w", assertionKey, err)
	}
	private, err := keystores.PEMKey(text, s[assertionPassphrase])
	if err != nil {
		return "", fmt.Errorf("%s: %s: %w", assertionKey, s[assertionKey], err)
	}
	token, err := unsignedAssertion(s, now)
	if err != nil {
		return "", err
	}
	signed, err := token.SignedString(private)
	if err != nil {
		return "", fmt.Errorf("%s: the key in %s cannot sign with %s",
			assertionAlgorithm, s[assertionKey], token.Method.Alg())
	}
	return signed, nil
}

// unsignedAssertion has the claims of the settings, then those of the template, and then the times.
// As in Kafka, later ones override earlier ones.
func unsignedAssertion(s settings, now time.Time) (*jwt.Token, error) {
	var template struct{ Header, Payload map[string]any }
	if name := s[assertionTemplate]; name != "" {
		text, err := readFile(name)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", assertionTemplate, err)
		}
		d := json.NewDecoder(bytes.NewReader(text))
		d.UseNumber()
		if d.Decode(&template) != nil {
			return nil, fmt.Errorf(`%s: %s is not a JSON object with the objects "header" and `+
				`"payload"`, assertionTemplate, name)
		}
	}
	claims := jwt.MapClaims{}
	for _, name := range []string{"aud", "iss", "sub"} {
		if value := s[assertionClaim+name]; value != "" {
			claims[name] = value
		}
	}
	maps.Copy(claims, template.Payload)
	claims["iat"] = now.Unix()
	claims["exp"] = now.Add(s.duration(assertionClaim + "exp.seconds")).Unix()
	claims["nbf"] = now.Add(-s.duration(assertionClaim + "nbf.seconds")).Unix()
	if s.isTrue(assertionClaim + "jti.include") {
		claims["jti"] = rand.Text()
	}
	var method jwt.SigningMethod = jwt.SigningMethodRS256
	if strings.EqualFold(s[assertionAlgorithm], "ES256") {
		method = jwt.SigningMethodES256
	}
	token := jwt.NewWithClaims(method, claims)
	for name, value := range template.Header {
		if token.Header[name] == nil {
			token.Header[name] = value
		}
	}
	return token, nil
}
