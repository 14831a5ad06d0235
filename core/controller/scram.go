package controller

import (
	"fmt"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep/lockstep/core/auth"
	"github.com/lockstep/lockstep/core/metadata"
)

// AlterUserScramCredentials sets and removes what users prove their passwords with (KIP-554). Each user is judged alone; one that is named twice is not
// changed.
func (c *Controller) AlterUserScramCredentials(req *kmsg.AlterUserSCRAMCredentialsRequest, done func(*kmsg.AlterUserSCRAMCredentialsResponse)) {
	failed := func(err *kerr.Error) *kmsg.AlterUserSCRAMCredentialsResponse {
		resp := kmsg.NewPtrAlterUserSCRAMCredentialsResponse()
		for _, user := range scramUsers(req) {
			resp.Results = append(resp.Results, scramResult(user, refuse(err, err.Description)))
		}
		return resp
	}
	if !c.Active() {
		done(failed(kerr.NotController))
		return
	}
	type result = kmsg.AlterUserSCRAMCredentialsResponseResult
	named := mentions[string]{}
	prepare := func() {
		for i := range req.Deletions {
			named[req.Deletions[i].Name]++
		}
		for i := range req.Upsertions {
			named[req.Upsertions[i].Name]++
		}
	}
	check := func(i int, _ pass) verdict[result] {
		user, r, f := c.scramChange(req, i)
		if c.img.MetadataVersion() < metadata.VersionScram {
			f = refuse(kerr.UnsupportedVersion, "The current metadata.version does not support SCRAM")
		}
		times := named.take(user)
		if f == nil && times != 1 {
			f = refuse(kerr.DuplicateResource, "each user must appear at most once in a request")
		}
		return verdict[result]{
			result: scramResult(user, f), omitted: times == 0,
			accepted: f == nil, records: []metadata.Record{r},
		}
	}
	resp := kmsg.NewPtrAlterUserSCRAMCredentialsResponse()
	plan[*kmsg.AlterUserSCRAMCredentialsResponse, result]{
		elements: len(req.Deletions) + len(req.Upsertions), prepare: prepare, check: check,
		resp: resp, results: &resp.Results, failed: failed,
	}.run(c, done)
}

// scramChange checks change i of a request. Deletions come before upsertions.
func (c *Controller) scramChange(
	req *kmsg.AlterUserSCRAMCredentialsRequest, i int,
) (user string, r metadata.Record, f *fault) {
	if i < len(req.Deletions) {
		d := &req.Deletions[i]
		r = &metadata.RemoveUserScramCredentialRecord{User: d.Name, Mechanism: d.Mechanism}
		return d.Name, r, c.checkScramDeletion(d)
	}
	u := &req.Upsertions[i-len(req.Deletions)]
	return u.Name, scramRecord(u), checkScramUpsertion(u)
}

// scramUsers are the users of a request, each once, in its order.
func scramUsers(req *kmsg.AlterUserSCRAMCredentialsRequest) (users []string) {
	seen := map[string]bool{}
	add := func(user string) {
		if !seen[user] {
			seen[user] = true
			users = append(users, user)
		}
	}
	for _, d := range req.Deletions {
		add(d.Name)
	}
	for _, u := range req.Upsertions {
		add(u.Name)
	}
	return users
}

func scramResult(user string, f *fault) kmsg.AlterUserSCRAMCredentialsResponseResult {
	r := kmsg.NewAlterUserSCRAMCredentialsResponseResult()
	r.User = user
	if f != nil {
		r.ErrorCode, r.ErrorMessage = f.err.Code, f.told()
	}
	return r
}

func (c *Controller) checkScramDeletion(d *kmsg.AlterUserSCRAMCredentialsRequestDeletion) *fault {
	if f := checkScramUser(d.Name, d.Mechanism); f != nil {
		return f
	}
	if c.img.ScramCredential(d.Name, d.Mechanism) == nil {
		return refuse(kerr.ResourceNotFound, "the user has no credential for this SCRAM "+
			"mechanism")
	}
	return nil
}

func checkScramUpsertion(u *kmsg.AlterUserSCRAMCredentialsRequestUpsertion) *fault {
	f := checkScramUser(u.Name, u.Mechanism)
	switch {
	case f != nil:
		return f
	case u.Iterations < auth.MinIterations:
		return refuse(kerr.UnacceptableCredential, fmt.Sprintf(
			"too few iterations: %d; the minimum is %d", u.Iterations, auth.MinIterations))
	case u.Iterations > auth.MaxIterations:
		return refuse(kerr.UnacceptableCredential, fmt.Sprintf(
			"too many iterations: %d; the limit is %d", u.Iterations, auth.MaxIterations))
	case len(u.SaltedPassword) == 0: // Kafka fails at it, too, with UNKNOWN_SERVER_ERROR
		return refuse(kerr.UnacceptableCredential, "the salted password must not be empty")
	}
	return nil
}

func checkScramUser(user string, mechanism int8) *fault {
	switch {
	case user == "":
		return refuse(kerr.UnacceptableCredential, "the user name must not be empty")
	case mechanism != metadata.ScramSHA256 && mechanism != metadata.ScramSHA512:
		return refuse(kerr.UnsupportedSaslMechanism, "unknown SCRAM mechanism")
	}
	return nil
}

// scramRecord keeps of a password what proves that a client knows it, and that the server does (RFC 5802, section 3).
func scramRecord(u *kmsg.AlterUserSCRAMCredentialsRequestUpsertion) *metadata.UserScramCredentialRecord {
	mechanism := auth.ScramSHA256
	if u.Mechanism == metadata.ScramSHA512 {
		mechanism = auth.ScramSHA512
	}
	c := auth.NewCredential(mechanism, u.SaltedPassword, append([]byte{}, u.Salt...), int(u.Iterations))
	return &metadata.UserScramCredentialRecord{
		User: u.Name, Mechanism: u.Mechanism, Salt: c.Salt, StoredKey: c.StoredKey, ServerKey: c.ServerKey, Iterations: u.Iterations,
	}
}
