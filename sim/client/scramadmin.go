package client

import (
	"fmt"
	"strconv"
	"time"

	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/sim/cluster"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// scramAdmin sets and deletes SCRAM credentials (KIP-554), and authenticates with current and old
// passwords. I36: a broker accepts exactly the password that its metadata has. Between those steps
// it authenticates with OAuth tokens.
//
// Passwords are numbered from 1, and the salt of each is its number.
type scramAdmin struct {
	*administrator
	passwords int
	used      map[scramUser][]int // all passwords that a user was given
}

// scramUser is a user with one mechanism: 1 is SCRAM-SHA-256, and 2 is SCRAM-SHA-512.
type scramUser struct {
	name      string
	mechanism int8
}

func (u scramUser) String() string { return fmt.Sprintf("user %q with %s", u.name, u.mechanismName()) }

// passwordIn is the number of the user's password in an image; 0 if there is none.
func (u scramUser) passwordIn(img *metadata.Image) (password int) {
	if c := img.ScramCredential(u.name, u.mechanism); c != nil {
		password, _ = strconv.Atoi(string(c.Salt))
	}
	return password
}

func newScramAdmin(a *administrator) func() {
	return (&scramAdmin{administrator: a, used: map[scramUser][]int{}}).step
}

func (x *scramAdmin) step() {
	n := x.readyBroker()
	u := draw(x.administrator, scramUser{"carol", 1}, scramUser{"carol", 2}, scramUser{"d=a,n", 1})
	switch at, used := x.rand.IntN(10), x.used[u]; {
	case at >= 8:
		x.authenticateByOAuth(n)
	case at == 0:
		x.change(n, u, 0)
	case at < 3 || len(used) == 0:
		x.passwords++
		x.used[u] = append(used, x.passwords)
		x.change(n, u, x.passwords)
	default:
		last, previous := used[len(used)-1], used[max(len(used)-2, 0)]
		x.authenticate(n, u, draw(x.administrator, last, last, previous, x.passwords))
	}
}

// passwordSet is the effect of a change.
type passwordSet struct {
	user     scramUser
	password int
}

// change sets a user's password, or deletes the credential if password is 0.
func (x *scramAdmin) change(n *cluster.Node, u scramUser, password int) {
	req := kmsg.NewPtrAlterUserSCRAMCredentialsRequest()
	if password == 0 {
		req.Deletions = []kmsg.AlterUserSCRAMCredentialsRequestDeletion{
			{Name: u.name, Mechanism: u.mechanism}}
	} else {
		req.Upsertions = []kmsg.AlterUserSCRAMCredentialsRequestUpsertion{{
			Name: u.name, Mechanism: u.mechanism, Iterations: 4096,
			Salt: []byte(strconv.Itoa(password)), SaltedPassword: u.saltedPassword(password),
		}}
	}
	code := func(resp kmsg.Response) int16 {
		return resp.(*kmsg.AlterUserSCRAMCredentialsResponse).Results[0].ErrorCode
	}
	metadataWrite[int]{req: req, code: code, read: u.passwordIn, effects: []any{passwordSet{u, password}},
		compare: func(resp kmsg.Response, before, after int) {
			want, wrong := password, ""
			if code(resp) == kerr.UnsupportedVersion.Code { // an old metadata.version
				want = before
			}
			isStored := func(e passwordSet) bool { return e == passwordSet{u, after} }
			if after != want && !isLateEffect(x.administrator, isStored) {
				wrong = fmt.Sprintf("%s has password %d instead of %d after AlterUserScramCredentials "+
					"returned the error code %d", u, after, want, code(resp))
			}
			x.report(n.ID, wrong)
		},
	}.send(x.administrator, n)
}

func (x *scramAdmin) authenticate(n *cluster.Node, u scramUser, password int) {
	session, steady := newSASLSession(x.Client, n.ID, x.next), x.steadyImage(n)
	login := &scramLogin{scramUser: u, password: password, nonce: strconv.FormatUint(x.rand.Uint64(), 36)}
	session.logIn(login, func() {}, func(_ time.Duration, code int16) {
		if img := steady(); img != nil {
			x.report(n.ID, judgeLogin(u, password, u.passwordIn(img), code))
		}
		session.hangUp()
		x.next()
	})
}

func judgeLogin(u scramUser, password, current int, code int16) string {
	switch {
	case code == 0 && password != current:
		return fmt.Sprintf("%s authenticated with password %d, but the broker's metadata has "+
			"password %d", u, password, current)
	case code != 0 && password == current:
		return fmt.Sprintf("%s was rejected with the current password: %v", u, kerr.ErrorForCode(code))
	}
	return ""
}
