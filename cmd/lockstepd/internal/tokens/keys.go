package tokens

import (
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/rsa"
	"encoding/json"
	"errors"
	"slices"
	"strings"

	"github.com/MicahParks/jwkset"
)

// key is a public key of a JWKS.
type key struct {
	id     string
	public any
}

// minRSABits is the limit of RFC 7518, section 3.3.
const minRSABits = 2048

// parseKeys reads a JWKS. It skips each key that cannot verify a signature (RFC 7517, section 5).
// A set without keys is valid: the provider has withdrawn them all.
func parseKeys(text []byte) (keys []key, err error) {
	var set struct{ Keys []json.RawMessage }
	if json.Unmarshal(text, &set) != nil || set.Keys == nil {
		return nil, errors.New(`the content is not a JWKS: expected a JSON object with "keys"`)
	}
	for _, raw := range set.Keys {
		if k, ok := parseKey(raw); ok {
			keys = append(keys, k)
		}
	}
	return keys, nil
}

func parseKey(raw []byte) (key, bool) {
	var m jwkset.JWKMarshal
	if json.Unmarshal(raw, &m) != nil || m.USE != "" && m.USE != jwkset.UseSig ||
		len(m.KEYOPS) > 0 && !slices.Contains(m.KEYOPS, jwkset.KeyOpVerify) {
		return key{}, false
	}
	// Only the key's numbers count. Providers send x5c and x5t in forms that do not validate, and
	// some send standard base64.
	base64URL := strings.NewReplacer("+", "-", "/", "_").Replace
	numbers := jwkset.JWKMarshal{
		KTY: m.KTY, CRV: m.CRV,
		N: base64URL(m.N), E: base64URL(m.E), X: base64URL(m.X), Y: base64URL(m.Y),
	}
	unchecked := jwkset.JWKReadOptions{Validate: jwkset.JWKValidateOptions{SkipAll: true}}
	jwk, err := jwkset.NewJWKFromMarshal(numbers, unchecked)
	if err != nil {
		return key{}, false
	}
	switch public := jwk.Key().(type) {
	case *rsa.PublicKey:
		return key{m.KID, public}, public.N.BitLen() >= minRSABits
	case *ecdsa.PublicKey, ed25519.PublicKey:
		return key{m.KID, public}, true
	}
	return key{}, false
}
