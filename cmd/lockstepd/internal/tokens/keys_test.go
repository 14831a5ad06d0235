package tokens

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"encoding/base64"
	"encoding/json"
	"maps"
	"math/big"
	"strings"
	"sync"
	"testing"

	"github.com/golang-jwt/jwt/v5"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func text(b []byte) string { return base64.RawURLEncoding.EncodeToString(b) }

// jwk describes a public key.
func jwk(id string, public crypto.PublicKey) map[string]any {
	switch k := public.(type) {
	case *rsa.PublicKey:
		return map[string]any{"kid": id, "kty": "RSA", "use": "sig", "n": text(k.N.Bytes()), "e": text(big.NewInt(int64(k.E)).Bytes())}
	case *ecdsa.PublicKey:
		point := must(k.Bytes())
		half := len(point) / 2
		return map[string]any{"kid": id, "kty": "EC", "crv": k.Curve.Params().Name, "x": text(point[1 : 1+half]), "y": text(point[1+half:])}
	}
	return map[string]any{"kid": id, "kty": "OKP", "crv": "Ed25519", "x": text(public.(ed25519.PublicKey))}
}

var rsaKey = sync.OnceValue(func() *rsa.PrivateKey { return must(rsa.GenerateKey(rand.Reader, 2048)) })

func jwks(keys ...any) []byte { return must(json.Marshal(map[string]any{"keys": keys})) }

type fields = map[string]any

func sign(method jwt.SigningMethod, header fields, key any) string {
	t := jwt.NewWithClaims(method, jwt.MapClaims{"sub": "alice"})
	maps.Copy(t.Header, header)
	return must(t.SignedString(key))
}

func TestOnlyTokensOfKnownKeysAreAccepted(t *testing.T) {
	r := rsaKey()
	e := must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader))
	other := must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader))
	_, ed, _ := ed25519.GenerateKey(rand.Reader)
	keys := must(parseKeys(jwks(jwk("r", r.Public()), jwk("e", e.Public()), jwk("ed", ed.Public()),
		jwk("twice", r.Public()), jwk("twice", e.Public()))))
	kid := func(id any) fields { return fields{"kid": id} }
	good := sign(jwt.SigningMethodRS256, kid("r"), r)
	for name, token := range map[string]string{
		"RSA": good, "with padding": good + "==",
		"RSA-PSS":           sign(jwt.SigningMethodPS384, kid("r"), r),
		"ECDSA":             sign(jwt.SigningMethodES256, kid("e"), e),
		"Ed25519":           sign(jwt.SigningMethodEdDSA, kid("ed"), ed),
		"no kid":            sign(jwt.SigningMethodES256, nil, e),
		"a kid of two keys": sign(jwt.SigningMethodES256, kid("twice"), e),
	} {
		if claims, err := verifySignature(token, keys); err != nil || string(claims) != `{"sub":"alice"}` {
			t.Errorf("%s: %s, %v", name, claims, err)
		}
	}
	for name, token := range map[string]string{
		"another key":              sign(jwt.SigningMethodES256, kid("e"), other),
		"another key, no kid":      sign(jwt.SigningMethodES256, nil, other),
		"an unknown kid":           sign(jwt.SigningMethodRS256, kid("x"), r),
		"another key's kid":        sign(jwt.SigningMethodRS256, kid("e"), r),
		"a number as kid":          sign(jwt.SigningMethodRS256, kid(1), r),
		"crit":                     sign(jwt.SigningMethodRS256, fields{"kid": "r", "crit": []string{"x"}, "x": 1}, r),
		"unsigned":                 sign(jwt.SigningMethodNone, kid("r"), jwt.UnsafeAllowNoneSignatureType),
		"HMAC with the public key": sign(jwt.SigningMethodHS256, kid("r"), r.N.Bytes()),
		"changed":                  strings.Replace(good, ".", ".e", 1), "truncated": good[:len(good)-4],
		"opaque": "x", "empty": "",
	} {
		if claims, err := verifySignature(token, keys); err == nil {
			t.Errorf("%s: accepted %s", name, claims)
		}
	}
}

// The members are those that each provider documents, around a key of this test.
func TestJWKSOfProvidersIsRead(t *testing.T) {
	n := rsaKey().N.Bytes()
	token := sign(jwt.SigningMethodRS256, fields{"kid": "a+b/c="}, rsaKey())
	for name, c := range map[string]struct {
		members fields
		usable  bool
	}{
		"Keycloak":                  {fields{"alg": "RS256", "x5c": []string{"MIIC"}, "x5t": "AA", "x5t#S256": "AA"}, true},
		"Entra ID":                  {fields{"x5c": []string{"MIIC"}, "cloud_instance_name": "a", "issuer": "b"}, true},
		"Okta":                      {fields{"alg": "RS256", "status": "ACTIVE", "_links": fields{}, "use": nil}, true},
		"Auth0":                     {fields{"x5t": text([]byte(strings.Repeat("AB", 20))), "x5c": []string{""}}, true},
		"Cognito":                   {fields{"alg": "RS256", "n": text(append([]byte{0}, n...))}, true},
		"padding":                   {fields{"n": base64.URLEncoding.EncodeToString(n)}, true},
		"standard base64":           {fields{"n": base64.StdEncoding.EncodeToString(n)}, true},
		"key_ops":                   {fields{"use": nil, "key_ops": []string{"verify"}}, true},
		"Keycloak's encryption key": {fields{"alg": "RSA-OAEP", "use": "enc"}, false},
		"key_ops without verify":    {fields{"use": nil, "key_ops": []string{"encrypt"}}, false},
		"1024 bits":                 {fields{"n": text(n[:128])}, false},
		"a secret key":              {fields{"kty": "oct", "k": "AAAA"}, false},
	} {
		k := jwk("a+b/c=", rsaKey().Public())
		maps.Copy(k, c.members)
		// Entries that are not understood must not spoil the set.
		keys, err := parseKeys(jwks(fields{"kty": "AKP"}, 7, nil, fields{"kty": "EC", "x": 1}, k))
		if err != nil || (len(keys) == 1) != c.usable {
			t.Errorf("%s: %d keys, %v", name, len(keys), err)
		}
		if _, err := verifySignature(token, keys); (err == nil) != c.usable {
			t.Errorf("%s: %v", name, err)
		}
	}
	for _, other := range []string{"", "<html>", "{}", `{"error":"x"}`, `{"keys":null}`, "[]"} {
		if _, err := parseKeys([]byte(other)); err == nil {
			t.Errorf("%q would withdraw all keys", other)
		}
	}
}
