package auth

import (
	"net/netip"
	"strings"
)

// Filter selects ACLs. A nil string, and the value for any, take all.
type Filter struct {
	Type            ResourceType
	Name            *string
	Pattern         PatternType // Match takes the ACLs of all patterns that name the resource Name
	Principal, Host *string
	Operation       Operation
	Permission      Permission
}

// IsKnown reports whether the filter has no value that this release does not know.
func (f *Filter) IsKnown() bool {
	return f.Type > UnknownResource && f.Type <= UserResource && f.Pattern > UnknownPattern && f.Pattern <= Prefixed &&
		f.Operation > UnknownOperation && f.Operation <= TwoPhaseCommit && f.Permission > UnknownPermission && f.Permission <= Allow
}

// Takes reports whether the filter selects an ACL.
func (f *Filter) Takes(a *ACL) bool {
	return (f.Type == AnyResource || f.Type == a.Type) && f.takesPattern(a) &&
		(f.Principal == nil || *f.Principal == a.Principal) && (f.Host == nil || *f.Host == a.Host) &&
		(f.Operation == AnyOperation || f.Operation == a.Operation) && (f.Permission == AnyPermission || f.Permission == a.Permission)
}

func (f *Filter) takesPattern(a *ACL) bool {
	switch {
	case f.Pattern != AnyPattern && f.Pattern != Match && f.Pattern != a.Pattern:
		return false
	case f.Name == nil || *f.Name == a.Name:
		return true
	case f.Pattern != Match:
		return false
	case a.Pattern == Prefixed:
		return strings.HasPrefix(*f.Name, a.Name)
	}
	return a.Name == Everything
}

// Fault says why an ACL cannot be created; empty: it can.
func (a *ACL) Fault() string {
	switch {
	case a.Type <= AnyResource || a.Type > UserResource:
		return "an ACL is about one type of resources"
	case a.Pattern != Literal && a.Pattern != Prefixed:
		return "the name of an ACL's resource is literal or a prefix"
	case a.Operation <= AnyOperation || a.Operation > TwoPhaseCommit:
		return "an ACL is about one operation, or about all"
	case a.Permission != Deny && a.Permission != Allow:
		return "an ACL allows or denies"
	case a.Name == "":
		return "an ACL's resource has a name"
	case a.Type == ClusterResource && a.Name != ClusterName:
		return "the cluster resource has the name " + ClusterName
	case !strings.Contains(a.Principal, ":"):
		return ErrPrincipal.Error()
	case a.Host == "":
		return "an ACL's host is an address, a network or *"
	}
	if a.IsFromNetwork() {
		if _, err := netip.ParsePrefix(a.Host); err != nil {
			return "the host of the ACL is not a network: " + err.Error()
		}
	}
	return ""
}

// IsFromNetwork reports whether an ACL is about a network of hosts (KIP-1276).
func (a *ACL) IsFromNetwork() bool { return strings.Contains(a.Host, "/") }

// Candidates calls visit for each ACL that the filter may take, in the order of Each, until visit
// returns false. It skips the other resources if the filter names exactly one.
func (s *ACLs) Candidates(f *Filter, visit func(*ACL) bool) {
	if f.Name != nil && f.Type != AnyResource && (f.Pattern == Literal || f.Pattern == Prefixed) {
		s.named(f.Type, f.Pattern, *f.Name, visit)
		return
	}
	s.Each(visit)
}
