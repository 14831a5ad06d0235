package config

import (
	"flag"
	"fmt"
	"maps"
	"math"
	"os"
	"path"
	"slices"
	"strconv"
	"strings"
	"testing"
)

var update = flag.Bool("update", false, "regenerate docs/configuration.md")

const referencePage = "../../docs/configuration.md"

// The page is made from the tables that the broker checks files by.
func TestConfigurationPageHasEveryKey(t *testing.T) {
	page := reference()
	if *update {
		if err := os.WriteFile(referencePage, []byte(page), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	stored, err := os.ReadFile(referencePage)
	if err != nil {
		t.Fatal(err)
	}
	if string(stored) != page {
		t.Errorf("%s is out of date; regenerate it: go test ./core/config -run Page -update", referencePage)
	}
}

const referenceHead = `# Configuration reference

The keys have Kafka's names and values. A key has Kafka's default, unless that [would lose records](running.md#durability)
or a node needs another one to start without a file: ´listeners´,
´controller.listener.names´, ´process.roles´, ´node.id´ and ´log.dir´. [Running lockstepd](running.md#configuration) describes the
file format. ´go test ./core/config -run Page -update´ generates this page.
`

const withoutEffectHead = `
## Keys without effect

Lockstep accepts these keys so that Kafka's files and tools work, and ignores them. In ´server.properties´ they cause a warning.
Values that would [lose data](migration.md#blockers) or [widen access](security.md) if ignored stop the start.
´kafka-configs´ can set the keys that are dynamic in Kafka.

| Keys | Why ignoring a key loses no data |
|---|---|
`

var referenceSections = []struct {
	title, text string
	keys        *[]Key
}{
	{"Brokers and controllers", "Set in ´server.properties´, or with ´--set key=value´.", &BrokerKeys},
	{"Dynamic-only broker keys", "Set only with ´kafka-configs --entity-type brokers´. " +
		"´kafka-reassign-partitions --throttle´ sets them, and ´--verify´ removes them.", &dynamicOnlyKeys},
	{"Topics", "Set with ´kafka-configs --entity-type topics´, or at creation. The default comes from " +
		"the broker key in the description, or from the one of the same name.", &TopicKeys},
	{"Groups", "Set with ´kafka-configs --entity-type groups´.", &GroupKeys},
	{"Client metrics", "Set with ´kafka-configs --entity-type client-metrics´.", &ClientMetricsKeys},
}

func reference() string {
	var b strings.Builder
	b.WriteString(referenceHead)
	ignored, described := slices.Clone(inertKeys), map[string]bool{}
	for _, section := range referenceSections {
		fmt.Fprintf(&b, "\n## %s\n\n%s\n\n", section.title, section.text)
		b.WriteString("| Key | Default | Values | Description |\n|---|---|---|---|\n")
		for _, k := range *section.keys {
			if k.Inert || k.Doc == "" {
				ignored = append(ignored, k.Name)
			} else if !strings.HasPrefix(k.Name, "internal.") {
				described[k.Name] = true
				fmt.Fprintf(&b, "| `%s` | %s | %s | %s%s |\n",
					k.Name, defaultOf(&k), valuesOf(&k), cell(k.Doc), brokerKeyOf(&k))
			}
		}
	}
	slices.Sort(ignored)
	ignored = slices.DeleteFunc(slices.Compact(ignored), func(name string) bool { return described[name] })
	b.WriteString(withoutEffectHead)
	writeIgnored(&b, ignored)
	return strings.ReplaceAll(b.String(), "´", "`")
}

// writeIgnored writes a row for each reason for which keys can be ignored.
func writeIgnored(b *strings.Builder, names []string) {
	const lossy = "only safe values are accepted"
	byReason := map[string][]string{}
	for _, name := range names {
		why := whyHarmless(name)
		if slices.ContainsFunc(lossyKeys, func(k lossyKey) bool { return k.name == name }) {
			why = lossy
		}
		byReason[why] = append(byReason[why], "`"+name+"`")
	}
	for _, why := range slices.Sorted(maps.Keys(byReason)) {
		fmt.Fprintf(b, "| %s | %s |\n", strings.Join(byReason[why], ", "), why)
	}
}

// whyHarmless returns the first reason of the table harmless that covers a key.
func whyHarmless(name string) string {
	for _, group := range harmless {
		for _, pattern := range strings.Fields(group.patterns) {
			if ok, _ := path.Match(pattern, name); ok {
				return group.why
			}
		}
	}
	return ""
}

func cell(text string) string { return strings.ReplaceAll(text, "|", `\|`) }

func defaultOf(k *Key) string {
	switch {
	case k.Null:
		return ""
	case k.Default == "":
		return "empty"
	}
	if k.Kafka != "" {
		return "`" + k.Default + "`; Kafka's is `" + k.Kafka + "`"
	}
	return "`" + k.Default + "`"
}

func valuesOf(k *Key) string {
	if len(k.Values) > 0 {
		return cell(strings.Join(k.Values, ", "))
	}
	low, high := strconv.FormatInt(k.Min, 10), strconv.FormatInt(k.Max, 10)
	switch {
	case k.Type != Int && k.Type != Long && k.Type != Short && k.Type != Double, k.Min == 0 && k.Max == 0:
		return k.Type.String()
	case k.Max == anyLong, k.Max == math.MaxInt32 && k.Type == Int, k.Max == math.MaxInt16 && k.Type == Short:
		return k.Type.String() + " from " + low
	}
	return k.Type.String() + " from " + low + " to " + high
}

func brokerKeyOf(k *Key) string {
	if len(k.Synonyms) == 0 || k.Synonyms[0].Name == k.Name {
		return ""
	}
	return " Broker key: `" + k.Synonyms[0].Name + "`."
}
