package model

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	topic          = kmsg.ACLResourceTypeTopic
	literal        = kmsg.ACLResourcePatternTypeLiteral
	prefixed       = kmsg.ACLResourcePatternTypePrefixed
	read, describe = kmsg.ACLOperationRead, kmsg.ACLOperationDescribe
	allow, deny    = kmsg.ACLPermissionTypeAllow, kmsg.ACLPermissionTypeDeny
)

var readOrders = ACL{topic, literal, "orders", "User:a", "*", read, allow}

func TestAccessFollowsKafkasRules(t *testing.T) {
	denyRead := ACL{topic, prefixed, "ord", "User:*", "10.0.0.0/24", read, deny}
	for name, c := range map[string]struct {
		acls                       []ACL
		open, read, describe, some bool
	}{
		"no ACL":                     {},
		"no ACL, everyone allowed":   {nil, true, true, true, true},
		"Read implies Describe":      {[]ACL{readOrders}, false, true, true, true},
		"DENY wins, implies nothing": {[]ACL{readOrders, denyRead}, false, false, true, false},
		"the wildcard outlives DENY": {[]ACL{{topic, literal, "*", "User:a", "*", read, allow}, denyRead},
			false, false, true, true},
		"an ACL of another host closes the topic": {
			[]ACL{{topic, literal, "orders", "User:a", "10.0.1.7", read, allow}}, true, false, false, true},
		"a prefix is no wildcard": {[]ACL{{topic, prefixed, "*", "User:a", "*", read, allow}},
			false, false, false, true},
	} {
		x := Access{ACLs: c.acls, Principal: "User:a", Host: "10.0.0.7", AllowEveryone: c.open}
		got := [3]bool{x.Allows(read, topic, "orders"), x.Allows(describe, topic, "orders"),
			x.AllowsSome(read, topic)}
		if want := [3]bool{c.read, c.describe, c.some}; got != want {
			t.Errorf("%s: Read, Describe and Read of some topic are %v, want %v", name, got, want)
		}
	}
}

func TestOnlyAMatchFilterSelectsPatternsThatCoverItsName(t *testing.T) {
	a := readOrders
	a.Pattern, a.Name = prefixed, "ord"
	for pattern, want := range map[kmsg.ACLResourcePatternType]bool{
		kmsg.ACLResourcePatternTypeMatch: true, kmsg.ACLResourcePatternTypeAny: false, prefixed: false,
	} {
		f := readOrders
		if f.Pattern = pattern; f.Selects(a) != want {
			t.Errorf("%s: want %t", pattern, want)
		}
	}
}

func TestFeatureUpdatesThatMustBeRejected(t *testing.T) {
	for u, rejected := range map[FeatureUpdate]bool{
		{Name: MetadataVersion, From: 30, To: 33, Max: 33}:                  false,
		{Name: MetadataVersion, From: 30, To: 33, Max: 32}:                  true,
		{Name: MetadataVersion, From: 31, To: 30, Max: 33}:                  true,
		{Name: MetadataVersion, From: 31, To: 30, Max: 33, Downgrade: true}: false,
		{Name: MetadataVersion, From: 30, To: 29, Max: 33, Downgrade: true}: true,
		{Name: MetadataVersion, From: 30, To: 31, Max: 33, Downgrade: true}: true,
		{Name: ELRVersion, To: 1, Max: 1, MetadataVersion: 22}:              true,
		{Name: ELRVersion, To: 1, Max: 1, MetadataVersion: 23}:              false,
	} {
		if why := u.Refusal(); (why != "") != rejected {
			t.Errorf("%+v: %q", u, why)
		}
	}
}
