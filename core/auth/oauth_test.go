package auth

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/sasl/oauth"
)

func TestTokenIsTakenOutOfTheMessage(t *testing.T) {
	_, message, err := oauth.Auth{Zid: "alice", Token: "abc.def.ghi", Extensions: map[string]string{"traceId": "1"}}.AsMechanism().Authenticate(context.Background(), "")
	if err != nil {
		t.Fatal(err)
	}
	if token, acting, err := BearerToken(message); token != "abc.def.ghi" || acting != "alice" || err != nil {
		t.Errorf("%q: %q %q %v", message, token, acting, err)
	}
	for _, bad := range []string{"", "n,,", "n,,\x01auth=Bearer x", "n,,\x01auth=Bearer \x01\x01", "n,,\x01auth=Basic x\x01\x01", "p=x,,\x01auth=Bearer x\x01\x01", "n,b=x,\x01auth=Bearer x\x01\x01", "\x01auth=Bearer x\x01\x01"} {
		if token, _, err := BearerToken([]byte(bad)); err == nil {
			t.Errorf("%q has the token %q", bad, token)
		}
	}
}

func TestTokenHasToSayWhatTheRulesAsk(t *testing.T) {
	const now = 1_000_000
	const good = `{"iss":"https://id","aud":["a","kafka"],"sub":"alice","iat":900,"exp":2000.5}`
	strict := TokenRules{Audience: []string{"kafka"}, Issuer: "https://id", UserClaim: "sub", Skew: 30 * time.Second}
	if got, err := strict.Judge([]byte(good), now); err != nil || got != (Token{"alice", 2_000_000}) {
		t.Errorf("%+v, %v", got, err)
	}
	for change, want := range map[string]string{
		`"exp":2000.5 "exp":969`: "has expired", `"exp":2000.5 "exp":971`: "", `"exp":2000.5 "x":1`: "exp claim is missing", `"iat":900 "x":1`: "iat claim is missing", `"iat":900 "iat":1031`: "",
		`"iat":900 "iat":2001`: "is before its", `"iat":900 "iat":900,"nbf":2001`: "is before its",
		`"iat":900 "iat":900,"nbf":1031`: "not valid yet", `"iss":"https://id" "iss":"https://id.evil"`: "iss claim", `"iss":"https://id" "iss":["https://id"]`: "iss claim",
		`"aud":["a","kafka"] "aud":"kafka"`: "", `"aud":["a","kafka"] "aud":["a"]`: "aud claim", `"aud":["a","kafka"] "aud":["a",{"kafka":1}]`: "aud claim", `"sub":"alice" "sub":""`: "no principal",
		`"sub":"alice" "sub":["alice"]`: "no principal", `{"iss" "iss"`: "not a JSON object", `"exp":2000.5 "exp":"2000"`: "exp claim is missing", `"exp":2000.5 "exp":99999999999999999999`: "exp claim is missing",
		`"iat":900 "iat":900,"nbf":"1031"`: "nbf claim is not", `"iat":900 "iat":900,"nbf":null`: "",
		`"iat":900 "iat":900,"nbf":1.031e3`: "not valid yet", `"exp":2000.5 "exp":2E+3`: "",
		`"exp":2000.5 "exp":9.69e2`: "has expired", `"exp":2000.5 "exp":1e999`: "exp claim is missing",
	} {
		old, new, _ := strings.Cut(change, " ")
		got, err := strict.Judge([]byte(strings.Replace(good, old, new, 1)), now)
		if (want == "") != (err == nil) || err != nil && (!strings.Contains(err.Error(), want) || got != Token{}) {
			t.Errorf("%s: %+v, %v", change, got, err)
		}
	}
	lax := TokenRules{UserClaim: "email"}
	if got, err := lax.Judge([]byte(`{"email":"a@b","iat":1,"exp":1001}`), now); err != nil || got.User != "a@b" {
		t.Errorf("%+v, %v", got, err)
	}
}
