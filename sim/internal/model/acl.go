// Package model states Kafka's rules for ACLs and feature levels in their simplest form. It imports
// nothing of core/, so the checkers can compare the core's decisions with it.
package model

import (
	"fmt"
	"net/netip"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// ACL is one ACL. As a filter, its empty strings and its values for "any" match everything.
type ACL struct {
	Type            kmsg.ACLResourceType
	Pattern         kmsg.ACLResourcePatternType
	Name            string
	Principal, Host string
	Operation       kmsg.ACLOperation
	Permission      kmsg.ACLPermissionType
}

func (a ACL) String() string {
	return fmt.Sprintf("%s %s from %s %s on %s %s %q",
		a.Permission, a.Principal, a.Host, a.Operation, a.Pattern, a.Type, a.Name)
}

func (a ACL) covers(name string) bool {
	if a.Pattern == kmsg.ACLResourcePatternTypePrefixed {
		return strings.HasPrefix(name, a.Name)
	}
	return a.Name == name || a.Name == "*"
}

// Selects reports whether the filter f of DescribeAcls or DeleteAcls selects an ACL.
func (f ACL) Selects(a ACL) bool {
	named := f.Name == "" || f.Name == a.Name
	switch f.Pattern {
	case kmsg.ACLResourcePatternTypeMatch:
		named = named || a.covers(f.Name)
	case kmsg.ACLResourcePatternTypeLiteral, kmsg.ACLResourcePatternTypePrefixed:
		named = named && f.Pattern == a.Pattern
	}
	return named && (f.Type == kmsg.ACLResourceTypeAny || f.Type == a.Type) &&
		(f.Principal == "" || f.Principal == a.Principal) && (f.Host == "" || f.Host == a.Host) &&
		(f.Operation == kmsg.ACLOperationAny || f.Operation == a.Operation) &&
		(f.Permission == kmsg.ACLPermissionTypeAny || f.Permission == a.Permission)
}

// Access is what decides the requests of one principal from one host.
type Access struct {
	ACLs            []ACL
	Principal, Host string
	AllowEveryone   bool // allow.everyone.if.no.acl.found
}

func (x Access) isSubjectOf(a ACL) bool {
	if a.Principal != x.Principal && a.Principal != "User:*" {
		return false
	}
	if network, err := netip.ParsePrefix(a.Host); err == nil {
		return network.Contains(netip.MustParseAddr(x.Host))
	}
	return a.Host == "*" || a.Host == x.Host
}

// Allows reports whether the principal may do an operation with a resource.
func (x Access) Allows(op kmsg.ACLOperation, kind kmsg.ACLResourceType, name string) bool {
	hasACLs, allowed := false, false
	for _, a := range x.ACLs {
		if a.Type != kind || !a.covers(name) {
			continue
		}
		hasACLs = true
		if !x.isSubjectOf(a) {
			continue
		}
		isNamed := a.Operation == op || a.Operation == kmsg.ACLOperationAll
		if a.Permission == kmsg.ACLPermissionTypeAllow {
			allowed = allowed || isNamed || impliedBy(a.Operation) == op
		} else if isNamed {
			return false
		}
	}
	return allowed || !hasACLs && x.AllowEveryone
}

// impliedBy is the operation that an ALLOW of op grants as well. A DENY implies nothing.
func impliedBy(op kmsg.ACLOperation) kmsg.ACLOperation {
	switch op {
	case kmsg.ACLOperationRead, kmsg.ACLOperationWrite, kmsg.ACLOperationDelete,
		kmsg.ACLOperationAlter:
		return kmsg.ACLOperationDescribe
	case kmsg.ACLOperationAlterConfigs:
		return kmsg.ACLOperationDescribeConfigs
	}
	return kmsg.ACLOperationUnknown
}

// AllowsSome reports whether a resource could exist with which the principal may do an operation.
// It tries one name per pattern, and one name that only the wildcard covers.
func (x Access) AllowsSome(op kmsg.ACLOperation, kind kmsg.ACLResourceType) bool {
	const unused = "~"
	for _, a := range x.ACLs {
		if x.Allows(op, kind, a.Name) || x.Allows(op, kind, a.Name+unused) {
			return true
		}
	}
	return x.Allows(op, kind, unused)
}
