package auth

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
)

func pick[T any](r *rand.Rand, from ...T) T { return from[r.IntN(len(from))] }

// One authorizer answers a long series of questions while ACLs are added and removed. Each answer
// must equal that of a new authorizer, whose cache is empty.
func TestCachedDecisionsEqualUncachedDecisions(t *testing.T) {
	names := []string{"", "", "*", "\x00", "a", "ab", "b", strings.Repeat("a", maxCachedName+1)}
	kinds := []ResourceType{UnknownResource, TopicResource, TopicResource, GroupResource}
	operations := []Operation{0, All, Read, Write, Write, Describe}
	answers := map[bool]int{}
	for seed := range uint64(200) {
		r := rand.New(rand.NewPCG(seed, 1))
		acls, isOpen := NoACLs(), r.IntN(2) == 0
		newAuthorizer := func() *Authorizer {
			return NewAuthorizer(nil, isOpen, func() *ACLs { return acls })
		}
		cached := newAuthorizer()
		for step := range 500 {
			switch id := [16]byte{byte(r.IntN(8))}; r.IntN(60) {
			case 0:
				acls = acls.Without(id)
			case 1, 2, 3:
				acls = acls.With(&ACL{
					ID: id, Type: pick(r, TopicResource, GroupResource), Name: pick(r, "*", "a", "ab"),
					Pattern: pick(r, Literal, Prefixed), Principal: pick(r, "User:u", "User:*"),
					Host: pick(r, "*", "10.0.0.1"), Operation: pick(r, All, Read, Write),
					Permission: pick(r, Allow, Allow, Deny),
				})
			}
			user, host := User(pick(r, "u", "u", "v")), pick(r, "10.0.0.1", "10.0.0.1", "::1")
			op, kind, name := pick(r, operations...), pick(r, kinds...), pick(r, names...)
			anyResource := r.IntN(3) == 0
			ask := func(a *Authorizer) bool {
				if anyResource {
					return a.Rights(user, host).AllowedAny(op, kind)
				}
				return a.Rights(user, host).Allowed(op, kind, name)
			}
			got, want := ask(cached), ask(newAuthorizer())
			if got != want {
				t.Fatalf("seed %d, step %d: %v at %s, %v on %v %q (any: %v): cached %v, uncached %v",
					seed, step, user, host, op, kind, name, anyResource, got, want)
			}
			answers[got]++
		}
	}
	if answers[true] < 10_000 || answers[false] < 10_000 {
		t.Errorf("one answer is hardly tested: %v", answers)
	}
}

func TestCacheOfAllRequestersStaysBelowItsLimit(t *testing.T) {
	acls := NoACLs()
	a := NewAuthorizer(nil, false, func() *ACLs { return acls })
	for i := range 100_000 {
		rights := a.Rights(User(fmt.Sprint(i%100)), "::1")
		rights.Allowed(Read, GroupResource, fmt.Sprintf("%0*d", maxCachedName+i%2, i))
		if len(rights.last.name) > maxCachedName {
			t.Fatalf("a name of %d bytes was kept", len(rights.last.name))
		}
	}
	held := 0
	for q := range a.cache.allowed {
		held += cacheEntryBytes + len(q.name)
	}
	if held == 0 || held > maxCacheBytes {
		t.Errorf("the cache holds %d bytes, the limit is %d", held, maxCacheBytes)
	}
}
