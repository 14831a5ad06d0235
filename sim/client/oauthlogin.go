package client

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"time"

	"github.com/lockstep/lockstep/sim/cluster"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/sasl"
)

// oauthToken is an OAUTHBEARER token (RFC 7628) with at most one flaw. I36: a broker accepts
// exactly the tokens without one.
type oauthToken struct {
	flaw               string // empty: none
	issued, expires    int64  // Unix time in seconds
	notBefore          int64
	issuer, audience   string
	signature, actsFor string
}

// drawOAuthToken draws a token for a broker whose clock shows now, in seconds. Its times are further
// from each limit than a login may take.
func drawOAuthToken(a *administrator, now int64) *oauthToken {
	const far = 4 * int64(cluster.OAuthSkew/time.Second)
	t := &oauthToken{issued: now - 2*far, notBefore: now - 2*far, expires: now + far,
		issuer: cluster.OAuthIssuer, signature: cluster.OAuthSignature, actsFor: draw(a, "", "a=erin")}
	t.audience = fmt.Sprintf(draw(a, `%q`, `["other",%q]`), cluster.OAuthAudience)
	switch a.rand.IntN(10) {
	case 0:
		t.flaw, t.expires = "has expired", now-far
	case 1:
		t.flaw, t.notBefore, t.expires = "is not valid yet", now+far, now+2*far
	case 2:
		t.flaw, t.issuer = "has another issuer", "other"
	case 3:
		t.flaw, t.audience = "has another audience", `["other"]`
	case 4:
		t.flaw, t.signature = "has an invalid signature", "other"
	case 5:
		t.flaw, t.actsFor = "belongs to another user", "a=frank"
	}
	return t
}

// Name implements sasl.Mechanism.
func (t *oauthToken) Name() string { return "OAUTHBEARER" }

// Authenticate implements sasl.Mechanism.
func (t *oauthToken) Authenticate(context.Context, string) (sasl.Session, []byte, error) {
	claims := fmt.Appendf(nil, `{"sub":"erin","iss":%q,"aud":%s,"iat":%d,"nbf":%d,"exp":%d}`,
		t.issuer, t.audience, t.issued, t.notBefore, t.expires)
	return t, fmt.Appendf(nil, "n,%s,\x01auth=Bearer %s.%s\x01\x01",
		t.actsFor, base64.RawURLEncoding.EncodeToString(claims), t.signature), nil
}

// Challenge implements sasl.Session. Only a broker that rejects the token sends a message.
func (t *oauthToken) Challenge(message []byte) (done bool, response []byte, err error) {
	if len(message) > 0 {
		return false, nil, errors.New("the broker rejected the token")
	}
	return true, nil, nil
}

func (t *oauthToken) judge(code int16) string {
	switch {
	case code == 0 && t.flaw != "":
		return "a client authenticated with an OAuth token that " + t.flaw
	case code != 0 && t.flaw == "":
		return fmt.Sprintf("a client was rejected with a valid OAuth token: %v", kerr.ErrorForCode(code))
	}
	return ""
}

func (x *scramAdmin) authenticateByOAuth(n *cluster.Node) {
	before, session := n.Moment(), newSASLSession(x.Client, n.ID, x.next)
	token := drawOAuthToken(x.administrator, before.UnixMilli/1000)
	session.logIn(token, func() {}, func(_ time.Duration, code int16) {
		after := n.Moment()
		isLate := after.UnixMilli-before.UnixMilli > cluster.OAuthSkew.Milliseconds()
		if !x.exempt(judge.MetadataChanged, after.ClockSets != before.ClockSets || isLate) {
			x.report(n.ID, token.judge(code))
		}
		session.hangUp()
		x.next()
	})
}
