package kafkatools

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/internal/base/terminal"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// anyValue is the value of --state and --type without a list.
const anyValue = "any"

type groupsTool struct {
	*tool
	action         string
	groups, topics []string
	states, types  string
	timeoutMs      uint32
	reset          resetOptions

	client *kgo.Client
	admin  *kadm.Client
}

// runConsumerGroups is "kafka-consumer-groups.sh".
func runConsumerGroups(args []string, stdout, stderr io.Writer) int {
	const usage = "(--list | --describe | --reset-offsets | --delete | --delete-offsets) [flags]"
	t := &groupsTool{tool: newTool("kafka-consumer-groups.sh", usage, stdout, stderr)}
	f := t.flags
	f.Bool("list", false, "list consumer groups")
	f.Bool("describe", false, "describe groups: their offsets and lag, their members or their state")
	f.Bool("reset-offsets", false, "reset the offsets of groups without members")
	f.Bool("delete", false, "delete groups without members, and their offsets")
	f.Bool("delete-offsets", false, "delete the offsets of one group for each --topic")
	f.StringArrayVar(&t.groups, "group", nil, "group `id`; may be repeated")
	f.Bool("all-groups", false, "all consumer groups, instead of --group")
	f.StringArrayVar(&t.topics, "topic", nil, "`topic` or topic:0,1,2; may be repeated")
	f.Bool("offsets", false, "with --describe: offsets and lag (the default)")
	f.Bool("members", false, "with --describe: members")
	f.Bool("verbose", false, "with --describe: also epochs and assignments")
	f.StringVar(&t.states, "state", "",
		"with --describe: the state; with --list: print states, and optionally filter by this `list`")
	f.StringVar(&t.types, "type", "",
		"with --list: print types, and optionally filter by this `list` of classic and consumer")
	f.Lookup("state").NoOptDefVal, f.Lookup("type").NoOptDefVal = anyValue, anyValue
	terminal.JoinWithCommas(f, "state", "type")
	f.Uint32Var(&t.timeoutMs, "timeout", 0, "timeout in `ms`; default: default.api.timeout.ms")
	f.Bool("json", false, "print a JSON object for each row instead of a table")
	t.reset.define(f)
	return t.main(attachValues(args, "--state", "--type"), t.check, t.run)
}

// attachValues rewrites "--state Stable" to "--state=Stable" for flags whose value is optional.
func attachValues(args []string, flags ...string) (attached []string) {
	for i, arg := range args {
		if i > 0 && slices.Contains(flags, args[i-1]) && !strings.HasPrefix(arg, "-") {
			attached[len(attached)-1] += "=" + arg
		} else {
			attached = append(attached, arg)
		}
	}
	return attached
}

func (t *groupsTool) check() (err error) {
	t.timeout = time.Duration(t.timeoutMs) * time.Millisecond
	t.action, err = t.exactlyOne("list", "describe", "reset-offsets", "delete", "delete-offsets")
	if err == nil && t.action != "list" {
		_, err = t.exactlyOne("group", "all-groups")
	}
	switch {
	case err != nil:
		return err
	case t.action == "list" && t.has("group"):
		return errors.New("--list does not take --group")
	case t.has("topic") && !t.has("reset-offsets", "delete-offsets"):
		return errors.New("--topic requires --reset-offsets or --delete-offsets")
	case t.has("state") && !t.has("list", "describe"):
		return errors.New("--state requires --list or --describe")
	case t.action == "delete-offsets" && (len(t.groups) != 1 || !t.has("topic")):
		return errors.New("--delete-offsets requires one --group, and --topic")
	case t.action == "describe" && len(t.given("offsets", "members", "state")) > 1:
		return errors.New("--describe takes at most one of --offsets, --members and --state")
	case t.action == "describe" && t.has("state") && t.states != anyValue:
		return errors.New("--describe takes --state without a value")
	}
	return cmp.Or(t.onlyWith("list", "type"), t.checkReset())
}

func (t *groupsTool) run(ctx context.Context, client *kgo.Client) error {
	t.client, t.admin = client, kadm.NewClient(client)
	if t.action == "list" || t.has("all-groups") {
		listed, err := awaitCoordinators(ctx, t.listGroups)
		if err != nil {
			return err
		}
		if t.action == "list" {
			return t.printList(listed)
		}
		for _, g := range listed {
			t.groups = append(t.groups, g.Group)
		}
	}
	slices.Sort(t.groups)
	t.groups = slices.Compact(t.groups)
	groups, err := awaitCoordinators(ctx, t.lookUpGroups)
	if err != nil {
		return err
	}
	switch t.action {
	case "describe":
		return t.describe(ctx, groups)
	case "reset-offsets":
		return t.resetOffsets(ctx, groups)
	case "delete":
		return t.deleteGroups(ctx)
	}
	return t.deleteOffsets(ctx)
}

// messages is where sentences go: to standard output as in Kafka, unless a program parses that.
func (t *groupsTool) messages() io.Writer {
	if t.has("json", "export") {
		return t.stderr
	}
	return t.stdout
}

// reportGroup prints why the action does not apply to a group. As in Kafka, the tool continues
// and exits with 0.
func (t *groupsTool) reportGroup(format string, args ...any) {
	printf(t.messages(), "\nError: "+format+"\n", args...)
}

// show prints a table after an empty line, as Kafka does.
func (t *groupsTool) show(out *table) {
	if t.has("json") {
		out.printJSON(t.stdout)
		return
	}
	fmt.Fprintln(t.stdout)
	out.print(t.stdout)
}

// listGroups returns the consumer groups of all brokers, sorted. It fails if one broker does.
func (t *groupsTool) listGroups(ctx context.Context) ([]kmsg.ListGroupsResponseGroup, error) {
	resp, err := kmsg.NewPtrListGroupsRequest().RequestWith(ctx, t.client)
	if err == nil {
		err = kerr.ErrorForCode(resp.ErrorCode)
	}
	if err != nil {
		return nil, err
	}
	groups := slices.DeleteFunc(resp.Groups, func(g kmsg.ListGroupsResponseGroup) bool {
		return g.ProtocolType != "" && g.ProtocolType != "consumer"
	})
	slices.SortFunc(groups, func(a, b kmsg.ListGroupsResponseGroup) int {
		return strings.Compare(a.Group, b.Group)
	})
	return groups, nil
}

func (t *groupsTool) printList(groups []kmsg.ListGroupsResponseGroup) error {
	state, stateErr := parseFilter("state", t.states, "PreparingRebalance", "CompletingRebalance",
		"Stable", "Dead", "Empty", "Assigning", "Reconciling")
	kind, kindErr := parseFilter("type", t.types, "Classic", "Consumer")
	if err := cmp.Or(stateErr, kindErr); err != nil {
		return err
	}
	out := table{columns: []column{{"GROUP", 25}, {"TYPE", 20}, {"STATE", 20}}}
	for _, g := range groups {
		switch groupType, groupState := kind(g.GroupType), state(g.GroupState); {
		case !t.has("state", "type", "json"):
			printf(t.stdout, "%s\n", g.Group)
		case groupType != "" && groupState != "":
			out.add(g.Group, groupType, groupState)
		}
	}
	switch {
	case t.has("json"):
		out.printJSON(t.stdout)
		return nil
	case !t.has("state", "type"):
		return nil
	case !t.has("state"):
		out.without("STATE")
	case !t.has("type"):
		out.without("TYPE")
	}
	out.print(t.stdout)
	return nil
}

// parseFilter reads the list of --state or --type. The filter returns a value as Kafka prints it,
// or "" if the list excludes it.
func parseFilter(flag, list string, valid ...string) (func(string) string, error) {
	spell := func(value string) string {
		for _, v := range valid {
			if strings.EqualFold(v, value) {
				return v
			}
		}
		return "Unknown"
	}
	var wanted []string
	for _, value := range config.SplitList(list) {
		if value == anyValue {
			continue
		}
		if wanted = append(wanted, spell(value)); spell(value) == "Unknown" {
			return nil, fmt.Errorf("--%s %s: not one of %s", flag, value, strings.Join(valid, ", "))
		}
	}
	return func(value string) string {
		if len(wanted) > 0 && !slices.Contains(wanted, spell(value)) {
			return ""
		}
		return spell(value)
	}, nil
}
