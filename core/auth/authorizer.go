package auth

import (
	"net/netip"
	"strings"
)

// Authorizer decides which principal may do what, by the rules of Kafka's StandardAuthorizer.
type Authorizer struct {
	superUsers map[string]bool
	isOpen     bool         // every principal may use a resource without ACLs
	acls       func() *ACLs // nil: not known yet, and only super users may do anything
	rights     map[requester]*Rights
	cache      decisionCache
}

// requester is the principal and the host of a request, as ACLs name them.
type requester struct{ principal, host string }

// maxRequesters bounds the requesters whose Rights are kept. Beyond it the authorizer drops them all.
const maxRequesters = 10_000

// NewAuthorizer makes an authorizer. The super users may do everything. With openWithoutACL every
// principal may use a resource that has no ACL. acls returns the current ACLs, or nil until they
// are known; until then only super users may do anything.
func NewAuthorizer(superUsers []Principal, openWithoutACL bool, acls func() *ACLs) *Authorizer {
	a := &Authorizer{superUsers: map[string]bool{}, isOpen: openWithoutACL, acls: acls, rights: map[requester]*Rights{}}
	for _, p := range superUsers {
		a.superUsers[p.String()] = true
	}
	return a
}

// ParseSuperUsers reads super.users: principals with a semicolon between them.
func ParseSuperUsers(text string) (users []Principal, err error) {
	for part := range strings.SplitSeq(text, ";") {
		if part = strings.TrimSpace(part); part == "" {
			continue
		}
		p, err := ParsePrincipal(part)
		if err != nil {
			return nil, err
		}
		users = append(users, p)
	}
	return users, nil
}

// Rights are those of a principal that asks from a host, which is an address in canonical form.
func (a *Authorizer) Rights(p Principal, host string) *Rights {
	who := requester{p.String(), host}
	r := a.rights[who]
	if r == nil {
		if len(a.rights) >= maxRequesters {
			clear(a.rights)
		}
		r = &Rights{authorizer: a, who: who, isSuper: a.superUsers[who.principal]}
		a.rights[who] = r
	}
	return r
}

// Rights is what one principal may do from one host. It remembers its decisions until the ACLs change.
type Rights struct {
	authorizer *Authorizer
	who        requester
	isSuper    bool

	decidedBy *ACLs // the ACLs of the last decision
	last      decision
}

type action struct {
	operation Operation
	kind      ResourceType
	name      string
}

type decision struct {
	action
	isSet, allowed bool
}

// Allowed reports whether an operation on a resource is allowed. It runs for each topic of each Produce and Fetch.
func (r *Rights) Allowed(op Operation, kind ResourceType, name string) bool {
	if r.isSuper {
		return true
	}
	if !r.refresh() {
		return false
	}
	what := action{op, kind, name}
	if r.last.isSet && r.last.action == what {
		return r.last.allowed
	}
	q := question{who: r.who, action: what}
	allowed := r.authorizer.cache.get(r.decidedBy, q, func() bool { return r.decide(what) })
	if len(name) <= maxCachedName {
		r.last = decision{what, true, allowed}
	}
	return allowed
}

// refresh forgets the decisions if the ACLs have changed since. It reports whether the ACLs are known.
func (r *Rights) refresh() bool {
	acls := r.authorizer.acls()
	if r.decidedBy != acls {
		r.decidedBy, r.last = acls, decision{}
	}
	return acls != nil
}

// decide looks at all ACLs about a resource: one that denies wins over those that allow.
func (r *Rights) decide(what action) bool {
	denied, allowed, hasACLs := false, false, false
	r.decidedBy.about(what.kind, what.name, func(a *ACL) bool {
		hasACLs = true
		switch {
		case !a.isOf(r.who):
		case a.Permission == Allow:
			allowed = allowed || a.Operation.implies(what.operation)
		default:
			denied = a.Operation == All || a.Operation == what.operation
		}
		return !denied
	})
	return !denied && (allowed || !hasACLs && r.authorizer.isOpen)
}

// AllowedAny reports whether there can be a resource of a type with which the principal may do that: a producer without
// a transactional id needs to write to some topic.
func (r *Rights) AllowedAny(op Operation, kind ResourceType) bool {
	if r.isSuper {
		return true
	}
	if !r.refresh() {
		return false
	}
	q := question{who: r.who, action: action{operation: op, kind: kind}, anyResource: true}
	return r.authorizer.cache.get(r.decidedBy, q, func() bool { return r.decideAny(op, kind) })
}

// decideAny looks for an ACL that allows, and that no denial covers whole.
func (r *Rights) decideAny(op Operation, kind ResourceType) bool {
	const unnamed = "\x00" // as no resource is called, so that only ACLs for all of them are about it
	if r.decide(action{op, kind, unnamed}) {
		return true
	}
	denied := map[PatternType]map[string]bool{Literal: {}, Prefixed: {}}
	var allowing []*ACL
	r.decidedBy.Each(func(a *ACL) bool {
		if a.Type != kind || !a.isOf(r.who) || a.Operation != op && a.Operation != All {
			return true
		}
		if a.Permission == Allow {
			allowing = append(allowing, a)
		} else if names := denied[a.Pattern]; names != nil {
			names[a.Name] = true
		}
		return true
	})
	if denied[Literal][Everything] {
		return false
	}
	for _, a := range allowing {
		if a.Pattern == Literal && a.Name == Everything || !isCovered(a, denied) {
			return true
		}
	}
	return false
}

// isCovered reports whether denials leave nothing of what an ACL allows.
func isCovered(a *ACL, denied map[PatternType]map[string]bool) bool {
	if a.Pattern == Literal && denied[Literal][a.Name] {
		return true
	}
	for n := range a.Name {
		if denied[Prefixed][a.Name[:n]] {
			return true
		}
	}
	return denied[Prefixed][a.Name]
}

// isOf reports whether an ACL is about a requester.
func (a *ACL) isOf(who requester) bool {
	return (a.Principal == who.principal || a.Principal == "User:*") && a.isFrom(who.host)
}

func (a *ACL) isFrom(host string) bool {
	if a.Host == Everything || a.Host == host {
		return true
	}
	address, err := netip.ParseAddr(host)
	if err != nil {
		return false
	}
	if network, err := netip.ParsePrefix(a.Host); err == nil {
		return network.Contains(address)
	}
	other, err := netip.ParseAddr(a.Host) // perhaps written otherwise, as Java writes those of IPv6
	return err == nil && other.Unmap() == address
}

// implies reports whether a principal with one right has another one, too.
func (o Operation) implies(other Operation) bool {
	switch {
	case o == other || o == All:
		return true
	case other == Describe:
		return o == Read || o == Write || o == Delete || o == Alter
	case other == DescribeConfigs:
		return o == AlterConfigs
	}
	return false
}
