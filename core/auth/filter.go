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
		return "an ACL needs a specific resource type, not ANY or UNKNOWN"
	case a.Pattern != Literal && a.Pattern != Prefixed:
		return "the pattern type of an ACL must be LITERAL or PREFIXED"
	case a.Operation <= AnyOperation || a.Operation > TwoPhaseCommit:
		return "an ACL needs a specific operation or ALL, not ANY or UNKNOWN"
	case a.Permission != Deny && a.Permission != Allow:
		return "the permission type of an ACL must be ALLOW or DENY"
	case a.Name == "":
		return "the resource name of an ACL must not be empty"
	case a.Type == ClusterResource && a.Name != ClusterName:
		return "the name of the cluster resource must be " + ClusterName
	case !strings.Contains(a.Principal, ":"):
		return ErrPrincipal.Error()
	case a.Host == "":
		return "the host of an ACL must not be empty: specify an address, a CIDR range or *"
	}
	if a.IsFromNetwork() {
		if _, err := netip.ParsePrefix(a.Host); err != nil {
			return "the host of the ACL is not a valid CIDR range: " + err.Error()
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
