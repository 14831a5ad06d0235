package admin

import (
	"strings"
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// nodeWith is a node at a time in ms, on both its clocks, with the records of tokens that it has
// had.
func nodeWith(t *testing.T, ms int64, records ...metadata.Record) Moment {
	t.Helper()
	img := metadata.NewImage()
	for i, r := range records {
		if err := img.Apply(r); err != nil {
			t.Fatal(err)
		}
		img.SetOffset(int64(i+1), 1)
	}
	return Moment{
		Image: img, At: scheduler.Instant(ms) * scheduler.Instant(time.Millisecond), UnixMilli: ms,
	}
}

func alicesToken() (*Token, *metadata.DelegationTokenRecord) {
	t := &Token{
		ID: "t", Owner: "User:alice", Requester: "User:alice", Renewers: []string{"User:bob"},
		Most: 100,
	}
	return t, &metadata.DelegationTokenRecord{
		ID: "t", Owner: t.Owner, Requester: t.Requester, Renewers: t.Renewers, Most: 100,
		Expires: 50,
	}
}

func TestLoginsByTokensAreJudgedByWhatTheBrokerKnew(t *testing.T) {
	token, r := alicesToken()
	gone := &metadata.RemoveDelegationTokenRecord{ID: "t"}
	has := func(ms int64) Moment { return nodeWith(t, ms, r) }
	unaware, wentBack := nodeWith(t, 10), has(60)
	wentBack.ClockSets++
	for _, c := range []struct {
		name          string
		before, after Moment
		letIn         bool
		wrong         string
	}{
		{"a valid token", has(10), has(11), true, ""},
		{"a valid token", has(10), has(11), false, "valid delegation token"},
		{"an expired token", has(50), has(60), true, "an expired"},
		{"an expired token", has(50), has(60), false, ""},
		{"a token that expires meanwhile", has(40), has(60), true, ""},
		{"a token that expires meanwhile", has(40), has(60), false, ""},
		{"an expired token, and a clock that was set", has(55), wentBack, true, ""},
		{"a removed token", nodeWith(t, 10, r, gone), nodeWith(t, 11, r, gone), true, "a revoked"},
		{"a removed token", nodeWith(t, 10, r, gone), nodeWith(t, 11, r, gone), false, ""},
		{"a token that the broker has not heard of", unaware, has(11), true, ""},
		{"a token that the broker has not heard of", unaware, unaware, false, ""},
		{"a token at a broker that is down", Moment{}, Moment{}, true, ""},
	} {
		if wrong := token.JudgeLogin(token.Seen(c.before), token.Seen(c.after),
			c.letIn); (wrong == "") != (c.wrong == "") ||
			!strings.Contains(wrong, c.wrong) {
			t.Errorf("%s, let in %v: %q, not %q", c.name, c.letIn, wrong, c.wrong)
		}
	}
	token.TakenBack(1)
	if stale := token.Seen(has(10)); token.JudgeLogin(stale, stale, true) == "" {
		t.Error("a token that was taken back may stay with a broker")
	}
	token, _ = alicesToken()
	before, after := token.Seen(has(10)), token.Seen(has(12))
	if end := SessionEnd(before, after); end != scheduler.Instant(51*time.Millisecond) {
		t.Errorf("the session ends at %v", end)
	}
	for lifetime, isWrong := range map[time.Duration]bool{0: true, 39 * time.Millisecond: false,
		45 * time.Millisecond: true} {
		if wrong := JudgeLifetime(before, after, lifetime); (wrong != "") != isWrong {
			t.Errorf("a session of %v: %q", lifetime, wrong)
		}
	}
}

func TestOnlyItsPeopleChangeATokenWhileItLasts(t *testing.T) {
	token, r := alicesToken()
	at := func(m Moment) []TokenSight { return []TokenSight{token.Seen(m)} }
	valid, expired := at(nodeWith(t, 10, r)), at(nodeWith(t, 60, r))
	removed := at(nodeWith(t, 10, r, &metadata.RemoveDelegationTokenRecord{ID: "t"}))
	for _, c := range []struct {
		user   string
		before []TokenSight
		ends   int64
		wrong  string
	}{
		{"User:alice", valid, 100, ""},
		{"User:bob", valid, 100, ""},
		{"User:carol", valid, 100, "without being"},
		{"User:alice", valid, 101, "maximum lifetime"},
		{"User:alice", expired, 100, "an expired"},
		{"User:alice", removed, 100, "a revoked"},
	} {
		wrong := token.JudgeChange(c.user, c.before, c.before, c.ends)
		if (wrong == "") != (c.wrong == "") || !strings.Contains(wrong, c.wrong) {
			t.Errorf("%s until %d: %q, not %q", c.user, c.ends, wrong, c.wrong)
		}
	}
}

func TestTokensAreListedToWhomTheyConcern(t *testing.T) {
	_, r := alicesToken()
	img := nodeWith(t, 10, r).Image
	for _, c := range []struct {
		user   string
		listed map[string]string
		maySee bool
		wrong  bool
	}{
		{"User:bob", map[string]string{"t": "User:alice"}, false, false},
		{"User:bob", nil, false, true},
		{"User:carol", nil, false, false},
		{"User:carol", map[string]string{"t": "User:alice"}, false, true},
		{"User:carol", map[string]string{"t": "User:alice"}, true, false},
		{"User:alice", map[string]string{"t": "User:bob"}, true, true},
	} {
		wrong := JudgeList(c.user, c.listed, TokensIn(img), img, func(string) bool {
			return c.maySee
		})
		if (wrong != "") != c.wrong {
			t.Errorf("%s with %v, may see %v: %q", c.user, c.listed, c.maySee, wrong)
		}
	}
}

func TestNewTokenIsOfWhomItWasAskedFor(t *testing.T) {
	for _, c := range []struct {
		owner string
		max   int64
		wrong bool
	}{{"alice", 90, false}, {"bob", 90, true}, {"alice", 91, true}} {
		token, _ := alicesToken()
		r := kmsg.NewPtrCreateDelegationTokenResponse()
		r.PrincipalType, r.PrincipalName = "User", c.owner
		r.TokenRequesterPrincipalType, r.TokenRequesterPrincipalName = "User", "alice"
		r.IssueTimestamp, r.ExpiryTimestamp, r.MaxTimestamp = 10, 50, 10+c.max
		if wrong := token.JudgeNew(r, 90); (wrong != "") != c.wrong {
			t.Errorf("%+v: %q", c, wrong)
		}
	}
}

func TestOnlyOwnersAndRenewersRemoveATokenOnce(t *testing.T) {
	token := &Token{Owner: "User:alice", Renewers: []string{"User:bob"}}
	for _, c := range []struct {
		user           string
		removed, wrong bool
	}{{"User:alice", false, false}, {"User:bob", false, false}, {"User:eve", false, true},
		{"User:alice", true, true}} {
		got := token.JudgeRemoval(c.user, []TokenSight{{}, {removed: c.removed}})
		if (got != "") != c.wrong {
			t.Errorf("%+v: %q", c, got)
		}
	}
}
