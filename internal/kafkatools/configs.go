package kafkatools

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"github.com/lockstep/lockstep/core/auth"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

type configsOptions struct {
	alter, describe, byDefault  bool
	kind, name, servers, config string
	topic, user, broker         string // --topic NAME is --entity-type topics --entity-name NAME
	addConfig, deleteConfig     string
}

// runConfigs is "kafka-configs.sh", for users' passwords and for the configs of topics, brokers and groups.
func runConfigs(args []string, stdout, stderr io.Writer) int {
	o := &configsOptions{}
	flags := newToolFlags("kafka-configs.sh", &o.servers, &o.config, stdout)
	flags.BoolVar(&o.alter, "alter", false, "set or delete configs")
	flags.BoolVar(&o.describe, "describe", false, "list the configs that were set")
	flags.StringVar(&o.kind, "entity-type", "", "`users`, topics, brokers or groups")
	flags.StringVar(&o.name, "entity-name", "", "whose configs")
	flags.BoolVar(&o.byDefault, "entity-default", false, "those of all brokers")
	flags.StringVar(&o.topic, "topic", "", "a topic's")
	flags.StringVar(&o.user, "user", "", "a user's")
	flags.StringVar(&o.broker, "broker", "", "a broker's")
	flags.StringVar(&o.addConfig, "add-config", "", "`key=value,...`; a value with commas is in square brackets, as in SCRAM-SHA-512=[iterations=8192,password=PASSWORD]")
	flags.StringVar(&o.deleteConfig, "delete-config", "", "`key,...`")
	return runTool(flags, args, &o.servers, &o.config, stderr, func(ctx context.Context, client *kgo.Client) error {
		return o.run(ctx, client, stdout)
	})
}

func (o *configsOptions) run(ctx context.Context, client *kgo.Client, stdout io.Writer) error {
	for _, short := range [][2]string{{o.topic, "topics"}, {o.user, "users"}, {o.broker, "brokers"}} {
		if short[0] != "" {
			o.name, o.kind = short[0], short[1]
		}
	}
	kinds := map[string]kmsg.ConfigResourceType{"topics": 2, "brokers": 4, "groups": 32, "users": 0}
	kind, known := kinds[o.kind]
	switch {
	case !known:
		return errors.New("--entity-type: users, topics, brokers or groups; Apache Kafka's own tools do more")
	case o.alter == o.describe:
		return errors.New("one of --alter and --describe is needed")
	case o.name == "" && !(o.byDefault && o.kind == "brokers"):
		return errors.New("--entity-name is needed")
	case o.kind == "users":
		return o.users(ctx, kadm.NewClient(client), stdout)
	case o.describe:
		return o.describeConfigs(ctx, client, kind, stdout)
	}
	return o.alterConfigs(ctx, client, kind, stdout)
}

// setting is a part of --add-config.
type setting struct{ key, value string }

// parseSettings reads "a=1,b=[2,3]".
func parseSettings(text string) (all []setting, err error) {
	for text != "" {
		key, rest, ok := strings.Cut(text, "=")
		if !ok {
			return nil, errors.New("--add-config: not of the form key=value,…") // the rest may be a password
		}
		value, more := rest, ""
		if inner, isList := strings.CutPrefix(rest, "["); isList {
			value, more, ok = strings.Cut(inner, "]")
			more = strings.TrimPrefix(more, ",")
		} else {
			value, more, _ = strings.Cut(rest, ",")
		}
		if !ok {
			return nil, errors.New("--add-config: a square bracket is not closed")
		}
		all, text = append(all, setting{strings.TrimSpace(key), value}), more
	}
	return all, nil
}

// keysToDelete are those of --delete-config.
func (o *configsOptions) keysToDelete() []string {
	return slices.DeleteFunc(strings.Split(o.deleteConfig, ","), func(key string) bool { return key == "" })
}

func (o *configsOptions) users(ctx context.Context, admin *kadm.Client, stdout io.Writer) error {
	if o.describe {
		found, err := admin.DescribeUserSCRAMs(ctx, o.name)
		if err == nil {
			err = found.Error()
		}
		if err != nil {
			return err
		}
		for _, c := range found[o.name].CredInfos {
			fmt.Fprintf(stdout, "SCRAM credential configs for user-principal '%s' are %s=iterations=%d\n", o.name, c.Mechanism, c.Iterations)
		}
		return nil
	}
	mechanisms := map[string]kadm.ScramMechanism{auth.ScramSHA256: kadm.ScramSha256, auth.ScramSHA512: kadm.ScramSha512}
	settings, err := parseSettings(o.addConfig)
	if err != nil {
		return err
	}
	var upsert []kadm.UpsertSCRAM
	for _, s := range settings {
		u := kadm.UpsertSCRAM{User: o.name, Mechanism: mechanisms[s.key], Iterations: auth.MinIterations}
		for part := range strings.SplitSeq(s.value, ",") {
			switch key, value, _ := strings.Cut(part, "="); key {
			case "password":
				u.Password = value
			case "iterations":
				n, err := strconv.ParseInt(value, 10, 32)
				if err != nil {
					return errors.New("--add-config: iterations are a number")
				}
				u.Iterations = int32(n)
			}
		}
		if u.Mechanism == 0 || u.Password == "" {
			return errors.New("--add-config: for users it is SCRAM-SHA-256=[password=PASSWORD] or the same with 512")
		}
		upsert = append(upsert, u)
	}
	var remove []kadm.DeleteSCRAM
	for _, key := range o.keysToDelete() {
		remove = append(remove, kadm.DeleteSCRAM{User: o.name, Mechanism: mechanisms[key]})
	}
	altered, err := admin.AlterUserSCRAMs(ctx, remove, upsert)
	if err == nil {
		err = altered.Error()
	}
	if err == nil {
		fmt.Fprintf(stdout, "Completed updating config for user %s.\n", o.name)
	}
	return err
}

func (o *configsOptions) alterConfigs(ctx context.Context, client *kgo.Client, kind kmsg.ConfigResourceType, stdout io.Writer) error {
	settings, err := parseSettings(o.addConfig)
	if err != nil {
		return err
	}
	x := kmsg.NewIncrementalAlterConfigsRequestResource()
	x.ResourceType, x.ResourceName = kind, o.name
	add := func(key string, value *string, op kmsg.IncrementalAlterConfigOp) {
		c := kmsg.NewIncrementalAlterConfigsRequestResourceConfig()
		c.Name, c.Value, c.Op = key, value, op
		x.Configs = append(x.Configs, c)
	}
	for _, s := range settings {
		add(s.key, &s.value, kmsg.IncrementalAlterConfigOpSet)
	}
	for _, key := range o.keysToDelete() {
		add(key, nil, kmsg.IncrementalAlterConfigOpDelete)
	}
	if len(x.Configs) == 0 {
		return errors.New("--alter needs --add-config or --delete-config")
	}
	req := kmsg.NewPtrIncrementalAlterConfigsRequest()
	req.Resources = append(req.Resources, x)
	resp, err := req.RequestWith(ctx, client)
	if err != nil {
		return err
	}
	for _, r := range resp.Resources {
		if err := kerr.ErrorForCode(r.ErrorCode); err != nil {
			message := ""
			if r.ErrorMessage != nil {
				message = *r.ErrorMessage
			}
			return fmt.Errorf("%w %s", err, message)
		}
	}
	fmt.Fprintf(stdout, "Completed updating config for %s %s.\n", strings.TrimSuffix(o.kind, "s"), o.name)
	return nil
}

func (o *configsOptions) describeConfigs(ctx context.Context, client *kgo.Client, kind kmsg.ConfigResourceType, stdout io.Writer) error {
	x := kmsg.NewDescribeConfigsRequestResource()
	x.ResourceType, x.ResourceName = kind, o.name
	req := kmsg.NewPtrDescribeConfigsRequest()
	req.Resources = append(req.Resources, x)
	resp, err := req.RequestWith(ctx, client)
	if err != nil {
		return err
	}
	for _, r := range resp.Resources {
		if err := kerr.ErrorForCode(r.ErrorCode); err != nil {
			return err
		}
		fmt.Fprintf(stdout, "Dynamic configs for %s %s are:\n", strings.TrimSuffix(o.kind, "s"), o.name)
		for _, c := range r.Configs {
			if c.Source == kmsg.ConfigSourceDefaultConfig || c.Source == kmsg.ConfigSourceStaticBrokerConfig {
				continue
			}
			value := "(secret)"
			if c.Value != nil {
				value = *c.Value
			}
			fmt.Fprintf(stdout, "  %s=%s\n", c.Name, value)
		}
	}
	return nil
}
