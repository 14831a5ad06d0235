package kafkatools

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/internal/base/terminal"
	"github.com/lockstep/lockstep/internal/base/textfile"
	"github.com/twmb/franz-go/pkg/kgo"
)

// entity is one --entity-type with its name. A quota can belong to two: a user and a client id.
type entity struct {
	kind  string
	name  string // empty with named: the default entity
	named bool   // false: all entities of the type
}

type configsTool struct {
	*tool
	kinds, names       []string // of --entity-type and --entity-name, paired by position
	entities           []entity
	addConfig, addFile string
	deleteConfig       string
	add                []setting
	remove             []string
}

// runConfigs is "kafka-configs.sh".
func runConfigs(args []string, stdout, stderr io.Writer) int {
	const usage = "(--alter | --describe) --entity-type TYPE [flags]"
	t := &configsTool{tool: newTool("kafka-configs.sh", usage, stdout, stderr)}
	f := t.flags
	f.Bool("alter", false, "set or delete configs, quotas or SCRAM credentials")
	f.Bool("describe", false, "print the configs that were set")
	f.Bool("all", false, "with --describe: also print static and default configs")
	f.StringArrayVar(&t.kinds, "entity-type", nil, "`type`: "+strings.Join(entityTypes(), ", "))
	f.Func("entity-name", "`name` of the entity", func(name string) error {
		if t.names = append(t.names, name); name == "" {
			return errors.New("the name is empty; for the default entity use --entity-default")
		}
		return nil
	})
	f.BoolFunc("entity-default", "the default of all brokers, users, clients or ips",
		func(string) error {
			t.names = append(t.names, "")
			return nil
		})
	t.defineShorthands()
	f.StringVar(&t.addConfig, "add-config", "", "`key=value,...`; put a value with commas in "+
		"square brackets, as in SCRAM-SHA-512=[iterations=8192,password=PASSWORD]")
	f.StringVar(&t.addFile, "add-config-file", "", "properties `file` with configs to set")
	f.StringVar(&t.deleteConfig, "delete-config", "", "`key,...`")
	terminal.Accumulate(f, "entity-name", "entity-default")
	terminal.JoinWithCommas(f, "add-config", "delete-config")
	return t.main(args, t.check, t.run)
}

func entityTypes() []string {
	return []string{
		"topics", "brokers", "broker-loggers", "groups", "client-metrics", "users", "clients", "ips",
	}
}

func hasQuotas(kind string) bool { return kind == "users" || kind == "clients" || kind == "ips" }

func hasDefault(kind string) bool { return hasQuotas(kind) || kind == "brokers" }

// defineShorthands defines --topic NAME, --user-defaults and so on.
func (t *configsTool) defineShorthands() {
	for _, kind := range entityTypes() {
		flag := strings.TrimSuffix(kind, "s")
		if kind == "client-metrics" {
			flag = kind
		}
		t.flags.Func(flag, "same as --entity-type "+kind+" --entity-name `name`", func(name string) error {
			if t.entities = append(t.entities, entity{kind, name, true}); name == "" {
				return errors.New("the name is empty")
			}
			return nil
		})
		terminal.Accumulate(t.flags, flag)
		if hasDefault(kind) {
			t.flags.BoolFunc(flag+"-defaults", "same as --entity-type "+kind+" --entity-default",
				func(string) error {
					t.entities = append(t.entities, entity{kind, "", true})
					return nil
				})
		}
	}
}

func (t *configsTool) check() error {
	_, err := t.exactlyOne("alter", "describe")
	return cmp.Or(err, t.onlyWith("alter", "add-config", "add-config-file", "delete-config"),
		t.resolveEntities(), t.readChanges())
}

func (t *configsTool) resolveEntities() error {
	if len(t.names) > len(t.kinds) {
		return errors.New("each --entity-name and --entity-default requires an --entity-type")
	}
	for i, kind := range t.kinds {
		if i < len(t.names) {
			t.entities = append(t.entities, entity{kind, t.names[i], true})
		} else if !slices.ContainsFunc(t.entities, func(e entity) bool { return e.kind == kind }) {
			t.entities = append(t.entities, entity{kind: kind})
		}
	}
	var kinds []string
	for _, e := range t.entities {
		switch {
		case !slices.Contains(entityTypes(), e.kind):
			return fmt.Errorf("--entity-type %s: not one of %s", e.kind, strings.Join(entityTypes(), ", "))
		case e.named && e.name == "" && !hasDefault(e.kind):
			return fmt.Errorf("--entity-default does not apply to %s", e.kind)
		case !e.named && (t.has("alter") || !hasDefault(e.kind) && e.kind != "topics"):
			return fmt.Errorf("--entity-type %s requires --entity-name", e.kind)
		}
		kinds = append(kinds, e.kind)
	}
	if slices.Sort(kinds); len(kinds) != 1 && !slices.Equal(kinds, []string{"clients", "users"}) {
		return errors.New("one --entity-type is required, or users together with clients")
	}
	return nil
}

func (t *configsTool) readChanges() (err error) {
	if t.add, err = parseSettings(t.addConfig); err != nil {
		return err
	}
	if t.addFile != "" {
		text, err := textfile.Read(t.addFile)
		if err != nil {
			return err
		}
		props, err := config.ParseProperties(t.addFile, text)
		if err != nil {
			return err
		}
		for _, p := range props {
			t.add = append(t.add, setting{p.Key, p.Value})
		}
	}
	t.remove = config.SplitList(t.deleteConfig)
	if t.has("alter") && len(t.add)+len(t.remove) == 0 {
		return errors.New("--alter requires --add-config, --add-config-file or --delete-config")
	}
	return nil
}

func (t *configsTool) run(ctx context.Context, client *kgo.Client) (err error) {
	first := t.entities[0]
	switch {
	case t.has("describe") && hasQuotas(first.kind):
		return t.describeClients(ctx, client)
	case t.has("describe"):
		return t.describeResources(ctx, client, first)
	case hasQuotas(first.kind):
		err = t.alterClients(ctx, client)
	default:
		err = t.alterResource(ctx, client, first)
	}
	switch {
	case err != nil:
	case first.name == "":
		printf(t.stdout, "Completed updating default config for %s in the cluster.\n", first.kind)
	default:
		printf(t.stdout, "Completed updating config for %s %s.\n", singular(first.kind), first.name)
	}
	return err
}

func singular(kind string) string { return strings.TrimSuffix(kind, "s") }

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
