package auth

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

// OAuthBearer is the mechanism by which a client shows a token that an identity provider has signed
// (RFC 7628).
const OAuthBearer = "OAUTHBEARER"

// ErrKeysUnavailable means that a token could not be verified, because the provider's keys could
// not be fetched. The token may be valid, so the client must not get a fatal error.
var ErrKeysUnavailable = errors.New("the OAuth provider's keys are unavailable")

// BearerToken takes the token out of a client's message, "n,,\x01auth=Bearer TOKEN\x01\x01". acting
// is the user that the client wants to act for; empty: itself.
func BearerToken(message []byte) (token, acting string, err error) {
	header, rest, ok := bytes.Cut(message, []byte{1})
	fields := strings.Split(string(header), ",")
	if !ok || len(fields) != 3 || fields[0] != "n" || fields[2] != "" || !bytes.HasSuffix(rest, []byte{1, 1}) {
		return "", "", ErrMalformed
	}
	if fields[1] != "" {
		if acting, ok = unescapeName(fields[1], "a="); !ok {
			return "", "", ErrMalformed
		}
	}
	for pair := range bytes.SplitSeq(rest, []byte{1}) {
		name, value, _ := strings.Cut(string(pair), "=")
		if scheme, given, _ := strings.Cut(value, " "); name == "auth" && strings.EqualFold(scheme, "bearer") && given != "" && token == "" {
			token = strings.TrimSpace(given)
		}
	}
	if token == "" {
		return "", "", ErrMalformed
	}
	return token, acting, nil
}

// TokenRules are what a token has to say.
type TokenRules struct {
	Audience  []string // the token must name one of these; nil: any will do
	Issuer    string   // empty: any issuer will do
	UserClaim string   // where the user's name stands
	Skew      time.Duration
}

// Token is one that holds.
type Token struct {
	User string
	Ends int64 // Unix time in milliseconds
}

// Judge reads the claims of a token whose signature is right. now is Unix time in milliseconds. Errors do not repeat the claims.
func (r *TokenRules) Judge(claims []byte, now int64) (t Token, err error) {
	var all map[string]any
	d := json.NewDecoder(bytes.NewReader(claims))
	d.UseNumber()
	if d.Decode(&all) != nil {
		return t, errors.New("the token's claims are not a JSON object")
	}
	ends, hasEnd := instant(all["exp"])
	begins, hasBegin := instant(all["nbf"])
	issued, isDated := instant(all["iat"])
	skew := r.Skew.Milliseconds()
	switch {
	case !hasEnd:
		return t, errors.New("the token's exp claim is missing or not a time")
	case !isDated:
		return t, errors.New("the token's iat claim is missing or not a time")
	case !hasBegin && all["nbf"] != nil:
		return t, errors.New("the token's nbf claim is not a time")
	case now-skew >= ends:
		return t, errors.New("the token has expired")
	case ends < issued || hasBegin && ends < begins:
		return t, errors.New("the token's exp claim is before its iat or nbf claim")
	case hasBegin && now+skew < begins: // one that was issued later than now is taken, as Kafka takes it
		return t, errors.New("the token is not valid yet: check the clocks")
	case r.Issuer != "" && all["iss"] != r.Issuer:
		return t, errors.New("the token's iss claim is not sasl.oauthbearer.expected.issuer")
	case r.Audience != nil && !slices.ContainsFunc(texts(all["aud"]), func(a string) bool { return slices.Contains(r.Audience, a) }):
		return t, errors.New("the token's aud claim has none of sasl.oauthbearer.expected.audience")
	}
	user, _ := all[r.UserClaim].(string)
	if strings.TrimSpace(user) == "" {
		return t, fmt.Errorf("the token has no principal: its %s claim is missing or not a string", r.UserClaim)
	}
	return Token{user, ends}, nil
}

// instant converts a NumericDate (RFC 7519, section 2) to milliseconds. That is any JSON number
// of seconds, such as 1.7e9. A fraction of a second is dropped.
func instant(claim any) (ms int64, ok bool) {
	n, ok := claim.(json.Number)
	if !ok {
		return 0, false
	}
	mantissa, exponent, _ := strings.Cut(strings.ToLower(n.String()), "e")
	whole, fraction, _ := strings.Cut(mantissa, ".")
	if exponent != "" {
		shift, err := strconv.ParseInt(exponent, 10, 8)
		if err != nil || shift < 0 {
			return 0, false
		}
		whole += (fraction + strings.Repeat("0", int(shift)))[:shift]
	}
	seconds, err := strconv.ParseInt(whole, 10, 53)
	return seconds * 1000, err == nil
}

// texts is a claim that is a text, or a list of them.
func texts(claim any) (all []string) {
	switch c := claim.(type) {
	case string:
		return []string{c}
	case []any:
		for _, item := range c {
			if text, ok := item.(string); ok {
				all = append(all, text)
			}
		}
	}
	return all
}
