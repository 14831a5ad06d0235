package kafkatools

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/lockstep/lockstep/core/auth"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// quotaType is the protocol's name of an entity type with quotas.
func quotaType(kind string) string {
	if kind == "clients" {
		return "client-id"
	}
	return singular(kind)
}

// scramMechanism is 0 for a key that is not a mechanism.
func scramMechanism(key string) kadm.ScramMechanism {
	return map[string]kadm.ScramMechanism{
		auth.ScramSHA256: kadm.ScramSha256, auth.ScramSHA512: kadm.ScramSha512,
	}[key]
}

// alterClients changes either quotas or SCRAM credentials: no request changes both atomically.
func (t *configsTool) alterClients(ctx context.Context, client *kgo.Client) error {
	keys := slices.Clone(t.remove)
	for _, s := range t.add {
		keys = append(keys, s.key)
	}
	quotas := slices.DeleteFunc(slices.Clone(keys), func(key string) bool {
		return strings.HasPrefix(strings.ToUpper(key), "SCRAM")
	})
	switch user := t.entities[0]; {
	case len(quotas) == len(keys):
		return t.alterQuotas(ctx, kadm.NewClient(client))
	case len(quotas) > 0:
		return errors.New("one command cannot change both quotas and SCRAM credentials")
	case len(t.entities) > 1 || user.kind != "users" || user.name == "":
		return errors.New("SCRAM credentials require --entity-type users with one --entity-name")
	}
	return t.alterCredentials(ctx, kadm.NewClient(client), t.entities[0].name)
}

func (t *configsTool) alterQuotas(ctx context.Context, admin *kadm.Client) error {
	var entry kadm.AlterClientQuotaEntry
	for _, e := range t.entities {
		component := kadm.ClientQuotaEntityComponent{Type: quotaType(e.kind)}
		if e.name != "" {
			component.Name = &e.name
		}
		entry.Entity = append(entry.Entity, component)
	}
	for _, s := range t.add {
		value, err := strconv.ParseFloat(strings.TrimSpace(s.value), 64)
		if err != nil { // the value may be a misplaced password
			return fmt.Errorf("--add-config: the value of quota %s is not a number", s.key)
		}
		entry.Ops = append(entry.Ops, kadm.AlterClientQuotaOp{Key: s.key, Value: value})
	}
	for _, key := range t.remove {
		entry.Ops = append(entry.Ops, kadm.AlterClientQuotaOp{Key: key, Remove: true})
	}
	altered, err := admin.AlterClientQuotas(ctx, []kadm.AlterClientQuotaEntry{entry})
	for _, a := range altered {
		err = cmp.Or(err, withMessage(a.Err, a.ErrMessage))
	}
	return err
}

func (t *configsTool) alterCredentials(ctx context.Context, admin *kadm.Client, user string) error {
	var upsert []kadm.UpsertSCRAM
	for _, s := range t.add {
		u, err := parseCredential(user, s)
		if err != nil {
			return err
		}
		upsert = append(upsert, u)
	}
	var remove []kadm.DeleteSCRAM
	for _, key := range t.remove {
		remove = append(remove, kadm.DeleteSCRAM{User: user, Mechanism: scramMechanism(key)})
	}
	altered, err := admin.AlterUserSCRAMs(ctx, remove, upsert)
	return cmp.Or(err, altered.Error())
}

func parseCredential(user string, s setting) (kadm.UpsertSCRAM, error) {
	u := kadm.UpsertSCRAM{User: user, Mechanism: scramMechanism(s.key), Iterations: auth.MinIterations}
	for part := range strings.SplitSeq(s.value, ",") {
		switch key, value, _ := strings.Cut(part, "="); key {
		case "password":
			u.Password = value
		case "iterations":
			n, err := strconv.ParseInt(value, 10, 32)
			if err != nil {
				return u, errors.New("--add-config: iterations must be a number")
			}
			u.Iterations = int32(n)
		}
	}
	if u.Mechanism == 0 || u.Password == "" {
		return u, errors.New("--add-config: a credential has the form " +
			"SCRAM-SHA-256=[password=PASSWORD] or SCRAM-SHA-512=[password=PASSWORD]")
	}
	return u, nil
}

// describeClients prints quotas and, for users, SCRAM credentials.
func (t *configsTool) describeClients(ctx context.Context, client *kgo.Client) error {
	admin, user := kadm.NewClient(client), t.entities[0]
	hasCredentials := len(t.entities) == 1 && user.kind == "users" && (!user.named || user.name != "")
	quotas, err := t.describeQuotas(ctx, admin)
	if hasCredentials && errors.Is(err, kerr.ClusterAuthorizationFailed) { // they need another ACL
		printf(t.stderr, "Quotas are omitted: %v\n", err)
	} else if err != nil || !hasCredentials {
		return err
	}
	var names []string
	if user.named {
		names = append(names, user.name)
	}
	found, err := admin.DescribeUserSCRAMs(ctx, names...)
	if err = cmp.Or(err, found.Error()); err != nil {
		if quotas > 0 && errors.Is(err, kerr.ResourceNotFound) {
			return nil
		}
		return err
	}
	for _, u := range found.Sorted() {
		var credentials []string
		for _, c := range u.CredInfos {
			credentials = append(credentials, fmt.Sprintf("%s=iterations=%d", c.Mechanism, c.Iterations))
		}
		printf(t.stdout, "SCRAM credential configs for user-principal '%s' are %s\n",
			u.User, strings.Join(credentials, ", "))
	}
	return nil
}

// describeQuotas prints the quotas, and returns how many entities have some.
func (t *configsTool) describeQuotas(ctx context.Context, admin *kadm.Client) (int, error) {
	var filter []kadm.DescribeClientQuotaComponent
	for _, e := range t.entities {
		c := kadm.DescribeClientQuotaComponent{Type: quotaType(e.kind), MatchType: kmsg.QuotasMatchTypeAny}
		if e.name != "" {
			c.MatchName, c.MatchType = &e.name, kmsg.QuotasMatchTypeExact
		} else if e.named {
			c.MatchType = kmsg.QuotasMatchTypeDefault
		}
		filter = append(filter, c)
	}
	quotas, err := admin.DescribeClientQuotas(ctx, true, filter)
	var lines []string
	for _, q := range quotas {
		var values []string
		for _, v := range q.Values {
			values = append(values, v.Key+"="+formatDouble(v.Value))
		}
		slices.Sort(values)
		lines = append(lines, formatEntity(q.Entity)+" are "+strings.Join(values, ", "))
	}
	slices.Sort(lines)
	for _, line := range lines {
		printf(t.stdout, "Quota configs for %s\n", line)
	}
	return len(lines), err
}

func formatEntity(components kadm.ClientQuotaEntity) string {
	var parts []string
	for _, c := range components {
		kind := strings.Replace(c.Type, "user", "user-principal", 1)
		part := "the default " + kind
		if c.Name != nil {
			part = kind + " '" + *c.Name + "'"
		}
		if c.Type == "user" {
			parts = slices.Insert(parts, 0, part)
		} else {
			parts = append(parts, part)
		}
	}
	return strings.Join(parts, ", ")
}
