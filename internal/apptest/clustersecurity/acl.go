package clustersecurity

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/lockstep/lockstep/core/auth"
	"github.com/lockstep/lockstep/core/wire"
	"github.com/lockstep/lockstep/serve"
	"github.com/lockstep/lockstep/sim/run"
	"github.com/lockstep/lockstep/sim/schedule"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// parseACL reads "allow|deny USER OPERATION,… RESOURCE". A resource is cluster, or a type and a
// name, as in topic:orders. A name that ends with * is a prefix, and * alone matches all names.
func parseACL(text string, users []string) (acls []kmsg.CreateACLsRequestCreation, err error) {
	words := strings.Fields(strings.ReplaceAll(text, ", ", ","))
	if len(words) != 4 {
		return nil, errors.New(`it must have four words, as in "allow billing read,write topic:orders"`)
	}
	acl := kmsg.CreateACLsRequestCreation{Host: "*"}
	acl.PermissionType, _ = kmsg.ParseACLPermissionType(words[0])
	if acl.PermissionType < kmsg.ACLPermissionTypeDeny {
		return nil, fmt.Errorf("it must start with allow or deny, not with %q", words[0])
	}
	user := strings.TrimPrefix(words[1], "User:")
	if user != "*" && !slices.Contains(users, user) {
		return nil, fmt.Errorf("there is no user %q; there are %s", user, strings.Join(users, ", "))
	}
	acl.Principal = "User:" + user
	if err := parseResource(words[3], &acl); err != nil {
		return nil, err
	}
	for name := range strings.SplitSeq(words[2], ",") {
		if acl.Operation, _ = kmsg.ParseACLOperation(name); acl.Operation < kmsg.ACLOperationAll {
			return nil, fmt.Errorf("there is no operation %q; there are all, read, write, create, "+
				"delete, alter, describe, cluster-action, describe-configs, alter-configs and "+
				"idempotent-write", name)
		}
		acls = append(acls, acl)
	}
	return acls, nil
}

func parseResource(text string, acl *kmsg.CreateACLsRequestCreation) error {
	kind, name, _ := strings.Cut(text, ":")
	acl.ResourceType, _ = kmsg.ParseACLResourceType(kind)
	acl.ResourceName, acl.ResourcePatternType = name, kmsg.ACLResourcePatternTypeLiteral
	switch acl.ResourceType {
	case kmsg.ACLResourceTypeCluster:
		if acl.ResourceName = "kafka-cluster"; name == "" || name == acl.ResourceName {
			return nil
		}
	case kmsg.ACLResourceTypeTopic, kmsg.ACLResourceTypeGroup, kmsg.ACLResourceTypeTransactionalId:
		if prefix, ok := strings.CutSuffix(name, "*"); ok && prefix != "" {
			acl.ResourceName, acl.ResourcePatternType = prefix, kmsg.ACLResourcePatternTypePrefixed
		}
		if name != "" {
			return nil
		}
	}
	return fmt.Errorf("the resource %q must be topic:NAME, group:NAME, transactional-id:NAME or "+
		"cluster", text)
}

// createACLs acts as a client of the new cluster, so the recording has the ACLs as its first
// inputs. It tries again with other brokers and longer pauses, because a schedule may have faults.
func createACLs(s *serve.Server, acls []kmsg.CreateACLsRequestCreation, brokers []int32) error {
	distinct := map[string]bool{}
	for i := range acls {
		distinct[fmt.Sprint(acls[i])] = true
	}
	for attempt := range 12 {
		pause := 10 * time.Millisecond << attempt
		for _, in := range creation(acls, brokers[attempt%len(brokers)]) {
			if err := s.Do(func(l *run.Live) error { return l.Take(in) }); err != nil {
				return err
			}
			if err := s.Advance(context.Background(), pause); err != nil {
				return err
			}
		}
		if done, err := haveACLs(s, len(distinct)); done || err != nil {
			return err
		}
	}
	return errors.New("the cluster did not accept the ACLs")
}

// creation is the inputs of a connection that creates ACLs. Those of real clients count from 1.
func creation(acls []kmsg.CreateACLsRequestCreation, broker int32) []schedule.Input {
	inputs := []schedule.Input{{Kind: schedule.Connect, Broker: int(broker)}}
	for i, req := range []kmsg.Request{
		&kmsg.SASLHandshakeRequest{Version: 1, Mechanism: auth.Plain},
		&kmsg.SASLAuthenticateRequest{Version: 1, SASLAuthBytes: schedule.PlainMessage(Admin)},
		&kmsg.CreateACLsRequest{Version: 1, Creations: acls},
	} {
		frame := wire.AppendRequest(nil, req, int32(i), "lockstep")
		inputs = append(inputs, schedule.Input{Kind: schedule.Request, Frame: frame})
	}
	return append(inputs, schedule.Input{Kind: schedule.HangUp})
}

// haveACLs reports whether every ready broker knows of n ACLs.
func haveACLs(s *serve.Server, n int) (ok bool, err error) {
	err = s.Do(func(l *run.Live) error {
		for _, node := range l.Cluster().Machines {
			if node.IsBroker() && node.Up() && node.Ready {
				if ok = node.Broker.Image().ACLs().Len() >= n; !ok {
					break
				}
			}
		}
		return nil
	})
	return ok, err
}
