package kafkatools

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

type aclsOptions struct {
	add, remove, list, force, producer, consumer, cluster bool
	allow, deny, allowHosts, denyHosts, operations        []string
	topics, groups, transactionalIDs                      []string
	pattern                                               string
}

// runACLs is "kafka-acls.sh".
func runACLs(args []string, stdout, stderr io.Writer) int {
	o := &aclsOptions{}
	t := newTool("kafka-acls.sh", "(--add | --list | --remove) [flags]", stdout, stderr)
	flags := t.flags
	flags.BoolVar(&o.add, "add", false, "add ACLs")
	flags.BoolVar(&o.remove, "remove", false, "remove the ACLs that match")
	flags.BoolVar(&o.list, "list", false, "list the ACLs that match")
	flags.BoolVar(&o.force, "force", false, "no effect: --remove never prompts for confirmation")
	flags.BoolVar(&o.producer, "producer", false,
		"the ACLs of a producer: Write, Describe and Create on its topics")
	flags.BoolVar(&o.consumer, "consumer", false,
		"the ACLs of a consumer: Read and Describe on its topics, Read on its groups")
	flags.StringArrayVar(&o.allow, "allow-principal", nil, "`User:NAME` to allow; may be repeated")
	flags.StringArrayVar(&o.deny, "deny-principal", nil, "`User:NAME` to deny; may be repeated")
	flags.StringArrayVar(&o.allowHosts, "allow-host", nil, "client `address` to allow; default: any")
	flags.StringArrayVar(&o.denyHosts, "deny-host", nil, "client `address` to deny; default: any")
	flags.StringArrayVar(&o.operations, "operation", nil,
		"`operation` such as Read, Write or Describe; default: All; may be repeated")
	flags.StringArrayVar(&o.topics, "topic", nil, "topic `name`, or * for all; may be repeated")
	flags.StringArrayVar(&o.groups, "group", nil, "group `id`; may be repeated")
	flags.StringArrayVar(&o.transactionalIDs, "transactional-id", nil,
		"transactional `id`; may be repeated")
	flags.BoolVar(&o.cluster, "cluster", false, "the cluster resource")
	flags.StringVar(&o.pattern, "resource-pattern-type", "literal",
		"`type`: literal or prefixed; with --list and --remove also any or match")
	check := func() error {
		_, err := t.exactlyOne("add", "list", "remove")
		return err
	}
	return t.main(args, check, func(ctx context.Context, client *kgo.Client) error {
		return o.run(ctx, kadm.NewClient(client), stdout)
	})
}

func (o *aclsOptions) run(ctx context.Context, admin *kadm.Client, stdout io.Writer) error {
	switch {
	case o.add:
		return o.addACLs(ctx, admin, stdout)
	case o.list:
		return o.listACLs(ctx, admin, stdout)
	}
	return o.removeACLs(ctx, admin, stdout)
}

// grants are the ACLs to add, as one set for each kind of resource.
func (o *aclsOptions) grants() (all []*kadm.ACLBuilder, err error) {
	pattern, operations, err := o.parse(kadm.OpAll)
	if err != nil {
		return nil, err
	}
	grant := func(set func(*kadm.ACLBuilder), operations ...kadm.ACLOperation) {
		b := kadm.NewACLs().ResourcePatternType(pattern).Operations(operations...)
		if len(o.allow) > 0 {
			b.Allow(o.allow...).AllowHosts(anyHost(o.allowHosts)...)
		}
		if len(o.deny) > 0 {
			b.Deny(o.deny...).DenyHosts(anyHost(o.denyHosts)...)
		}
		set(b)
		all = append(all, b)
	}
	topics := func(b *kadm.ACLBuilder) { b.Topics(o.topics...) }
	groups := func(b *kadm.ACLBuilder) { b.Groups(o.groups...) }
	ids := func(b *kadm.ACLBuilder) { b.TransactionalIDs(o.transactionalIDs...) }
	if o.producer && len(o.topics) > 0 {
		grant(topics, kadm.OpWrite, kadm.OpDescribe, kadm.OpCreate)
	}
	if o.producer && len(o.transactionalIDs) > 0 {
		grant(ids, kadm.OpWrite, kadm.OpDescribe)
	}
	if o.consumer && len(o.topics) > 0 {
		grant(topics, kadm.OpRead, kadm.OpDescribe)
	}
	if o.consumer && len(o.groups) > 0 {
		grant(groups, kadm.OpRead)
	}
	if !o.producer && !o.consumer {
		for _, r := range []struct {
			is  bool
			set func(*kadm.ACLBuilder)
		}{{len(o.topics) > 0, topics}, {len(o.groups) > 0, groups}, {len(o.transactionalIDs) > 0, ids}, {o.cluster, func(b *kadm.ACLBuilder) { b.Clusters() }}} {
			if r.is {
				grant(r.set, operations...)
			}
		}
	}
	if len(all) == 0 || len(o.allow)+len(o.deny) == 0 {
		return nil, errors.New("a resource such as --topic is required, and " +
			"--allow-principal or --deny-principal")
	}
	return all, nil
}

func anyHost(hosts []string) []string {
	if len(hosts) == 0 {
		return []string{"*"}
	}
	return hosts
}

// parse reads the pattern type and the operations. byDefault is for a command without --operation.
func (o *aclsOptions) parse(byDefault kadm.ACLOperation) (
	pattern kadm.ACLPattern, operations []kadm.ACLOperation, err error,
) {
	pattern, err = kmsg.ParseACLResourcePatternType(o.pattern)
	if err != nil {
		return pattern, nil, fmt.Errorf("--resource-pattern-type: %w", err)
	}
	if len(o.operations) == 0 {
		return pattern, []kadm.ACLOperation{byDefault}, nil
	}
	for _, name := range o.operations {
		operation, err := kmsg.ParseACLOperation(name)
		if err != nil {
			return pattern, nil, fmt.Errorf("--operation: %w", err)
		}
		operations = append(operations, operation)
	}
	return pattern, operations, nil
}

// namesResource reports whether the command names one; without one a filter matches all.
func (o *aclsOptions) namesResource() bool {
	return len(o.topics)+len(o.groups)+len(o.transactionalIDs) > 0 || o.cluster
}

func (o *aclsOptions) addACLs(ctx context.Context, admin *kadm.Client, stdout io.Writer) error {
	grants, err := o.grants()
	if err != nil {
		return err
	}
	for _, b := range grants {
		made, err := admin.CreateACLs(ctx, b)
		if err != nil {
			return err
		}
		for _, a := range made {
			if a.Err != nil {
				return fmt.Errorf("%s %s: %w", a.Type, a.Name, withMessage(a.Err, a.ErrMessage))
			}
			tellACL(stdout, "added", a.Type, a.Name, a.Pattern, a.Principal, a.Host, a.Operation, a.Permission)
		}
	}
	return nil
}

func tellACL(w io.Writer, done string, kind kmsg.ACLResourceType, name string, pattern kmsg.ACLResourcePatternType, principal, host string, operation kmsg.ACLOperation, permission kmsg.ACLPermissionType) {
	printf(w, "%s (principal=%s, host=%s, operation=%s, permissionType=%s) of resource (resourceType=%s, name=%s, patternType=%s)\n",
		done, principal, host, operation, permission, kind, name, pattern)
}

// filter matches what is said, and all that nothing is said of.
func (o *aclsOptions) filter() (*kadm.ACLBuilder, error) {
	pattern, operations, err := o.parse(kadm.OpAny)
	if err != nil {
		return nil, err
	}
	b := kadm.NewACLs().Operations(operations...)
	if !o.namesResource() {
		b.AnyResource().ResourcePatternType(kadm.ACLPatternAny)
	} else {
		b.ResourcePatternType(pattern)
		if len(o.topics) > 0 {
			b.Topics(o.topics...)
		}
		if len(o.groups) > 0 {
			b.Groups(o.groups...)
		}
		if len(o.transactionalIDs) > 0 {
			b.TransactionalIDs(o.transactionalIDs...)
		}
		if o.cluster {
			b.Clusters()
		}
	}
	if len(o.deny) == 0 {
		b.Allow(o.allow...).AllowHosts(o.allowHosts...)
	}
	if len(o.allow) == 0 {
		b.Deny(o.deny...).DenyHosts(o.denyHosts...)
	}
	return b, nil
}

func (o *aclsOptions) listACLs(ctx context.Context, admin *kadm.Client, stdout io.Writer) error {
	b, err := o.filter()
	if err != nil {
		return err
	}
	found, err := admin.DescribeACLs(ctx, b)
	if err != nil {
		return err
	}
	var lines []string
	for _, f := range found {
		if f.Err != nil {
			return withMessage(f.Err, f.ErrMessage)
		}
		for _, a := range f.Described {
			var line strings.Builder
			tellACL(&line, "there is", a.Type, a.Name, a.Pattern, a.Principal, a.Host, a.Operation, a.Permission)
			lines = append(lines, line.String())
		}
	}
	slices.Sort(lines)
	_, err = io.WriteString(stdout, strings.Join(slices.Compact(lines), ""))
	return err
}

func (o *aclsOptions) removeACLs(ctx context.Context, admin *kadm.Client, stdout io.Writer) error {
	if !o.namesResource() {
		return errors.New("--remove requires a resource such as --topic")
	}
	b, err := o.filter()
	filters := []*kadm.ACLBuilder{b}
	if o.producer || o.consumer { // only the operations that --add grants to that role
		filters, err = o.grants()
	}
	if err != nil {
		return err
	}
	for _, b := range filters {
		if err := deleteACLs(ctx, admin, b, stdout); err != nil {
			return err
		}
	}
	return nil
}

func deleteACLs(ctx context.Context, admin *kadm.Client, b *kadm.ACLBuilder, stdout io.Writer) error {
	results, err := admin.DeleteACLs(ctx, b)
	if err != nil {
		return err
	}
	for _, r := range results {
		if r.Err != nil {
			return withMessage(r.Err, r.ErrMessage)
		}
		for _, a := range r.Deleted {
			tellACL(stdout, "removed", a.Type, a.Name, a.Pattern, a.Principal, a.Host, a.Operation, a.Permission)
		}
	}
	return nil
}
