package main

import (
	_ "embed"
	"fmt"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/interop/differential"
)

// onPurpose is the part of the page that no test finds out by itself.
//
//go:embed onpurpose.md
var onPurpose string

// servers are the suites whose cases are about data and nodes, not about a client's features.
var servers = []string{serversOfKafka, "lockstepd"}

// Page is docs/COMPATIBILITY.md: what was tried and what came of it.
func (c *compatibility) Page() string {
	var b strings.Builder
	ofBroker := slices.DeleteFunc(slices.Clone(c.Results), func(r result) bool { return r.Served && r.Outcome == pass })
	clients, others := split(rows(ofBroker), func(r row) bool { return !slices.Contains(servers, r.client) })
	fmt.Fprintf(&b, `# Compatibility with Apache Kafka

%s speaks the protocol of Apache Kafka 4.4 and keeps its data in Kafka's formats. This page lists the clients and tools that
were tested with it, how data and nodes move between the two, and where they differ.

%s writes the page from [its record](records/compatibility.json); do not edit it.
%s That run was of %s.

`, "`lockstepd`", "`make compatibility`", verdict(c.Results), c.Origin)
	documentClients(&b, clients)
	documentServers(&b, others)
	documentTrouble(&b, append(clients, others...))
	b.WriteString(onPurpose)
	b.WriteString("\n## Responses compared with Apache Kafka 4.4.0\n\n")
	if c.Differences != nil {
		documentDifferences(&b, c.Differences)
	} else {
		b.WriteString("Not compared: Java or Maven is missing.\n")
	}
	return b.String()
}

// verdict is the result in a sentence.
func verdict(results []result) string {
	n := map[outcome]int{}
	for _, r := range results {
		n[r.Outcome]++
	}
	if n[fail] == 0 {
		return fmt.Sprintf("All %d cases of the last run passed.", n[pass])
	}
	return fmt.Sprintf("%d cases of the last run passed and %d failed.", n[pass], n[fail])
}

// documentClients has a line for each client with the features that work on every cluster that they were tried on.
func documentClients(b *strings.Builder, all []row) {
	b.WriteString("## Clients and tools\n\nEach feature was tested on one node (`lockstepd --dev 1`) and on three (`lockstepd --dev 3`).\n")
	if slices.ContainsFunc(all, func(r row) bool { return r.by[place{3, true}].Outcome == pass }) {
		b.WriteString("Clients were also tested on three nodes with TLS, SCRAM authentication and ACLs.\n")
	}
	b.WriteString("franz-go's broker tests run with " +
		"`group.share.delivery.count.limit=100`:\none of them may need a sixth delivery.\n\n")
	b.WriteString("| Client | Version | Features that work |\n|---|---|---|\n")
	for len(all) > 0 {
		first := all[0]
		var works []string
		var its []row
		its, all = split(all, func(r row) bool { return r.client == first.client })
		for _, r := range its {
			if r.works() {
				works = append(works, r.feature)
			}
		}
		fmt.Fprintf(b, "| %s | %s | %s |\n", first.client, first.version, strings.Join(works, ", "))
	}
}

// documentServers has a line for each case.
func documentServers(b *strings.Builder, all []row) {
	b.WriteString("\n## Data, upgrades and mixed clusters\n\nTested with real servers and their directories. Kafka's version is 4.4 unless a row names another.\n\n")
	b.WriteString("| Case | Works |\n|---|---|\n")
	for _, r := range all {
		fmt.Fprintf(b, "| %s | %s |\n", escape(r.feature), map[bool]string{true: "yes", false: "see below"}[r.works()])
	}
}

// documentTrouble tells what failed, and what was not tried at all.
func documentTrouble(b *strings.Builder, all []row) {
	var lines []string
	for _, r := range all {
		for _, at := range places {
			switch one, tried := r.by[at]; {
			case tried && one.Outcome == fail:
				lines = append(lines, fmt.Sprintf("| %s | %s | %s | **fails**: %s |\n", r.client, r.feature, at, escape(firstLine(one.Detail))))
			case tried && one.Outcome == skip && !r.works():
				lines = append(lines, fmt.Sprintf("| %s | %s | %s | not tried: %s |\n", r.client, r.feature, at, escape(firstLine(one.Detail))))
			}
		}
	}
	if lines != nil {
		b.WriteString("\n## What failed or was not tried\n\n| Client | Feature | Nodes | |\n|---|---|---|---|\n" + strings.Join(lines, ""))
	}
	b.WriteString("\n")
}

type row struct {
	client, version, feature string
	by                       map[place]result
}

// works reports whether it passed, and failed nowhere.
func (r *row) works() bool {
	passed := false
	for _, at := range places {
		if r.by[at].Outcome == fail {
			return false
		}
		passed = passed || r.by[at].Outcome == pass
	}
	return passed
}

// rows joins the results of all places, in the order in which they came.
func rows(results []result) (all []row) {
	for _, r := range results {
		i := slices.IndexFunc(all, func(o row) bool { return o.client == r.Client && o.feature == r.Feature })
		if i < 0 {
			i = len(all)
			all = append(all, row{r.Client, r.Version, r.Feature, map[place]result{}})
		}
		all[i].by[place{r.Nodes, r.Secured}] = r
	}
	return all
}

func split(all []row, want func(row) bool) (with, without []row) {
	for _, r := range all {
		if want(r) {
			with = append(with, r)
		} else {
			without = append(without, r)
		}
	}
	return with, without
}

// escape makes text fit a cell of a table.
func escape(s string) string {
	if len(s) > 160 {
		s = s[:160] + "…"
	}
	return strings.NewReplacer("|", `\|`, "<", "&lt;").Replace(s)
}

// documentDifferences lists the reasons, each with the requests that it is about; what nobody has explained comes first, one by one.
func documentDifferences(b *strings.Builder, found []differential.Difference) {
	b.WriteString("The same requests went to both, in every version that both know, well-formed and not. Error codes and all fields that are not an id, a time\n" +
		"or an address were compared. With access control, each API was called by users with no ACL, with irrelevant ACLs and with the required ones.\n" +
		"All responses are equal except for the following. The rules for these tables, with versions, fields and values, are in\n" +
		"[known.txt](../interop/differential/known.txt).\n")
	about := map[string][]differential.Difference{}
	var reasons, sections []string
	for _, d := range found {
		if d.Reason == "" {
			fmt.Fprintf(b, "\n- not explained: %s\n", escape(d.String()))
			continue
		}
		if about[d.Reason] == nil {
			reasons = append(reasons, d.Reason)
		}
		about[d.Reason] = append(about[d.Reason], d)
		if d.Section != "" && !slices.Contains(sections, d.Section) {
			sections = append(sections, d.Section)
		}
	}
	for _, s := range sections {
		title, explanation, _ := strings.Cut(s, ": ")
		fmt.Fprintf(b, "\n### %s\n\n", title)
		if explanation != "" {
			fmt.Fprintf(b, "%s\n\n", explanation)
		}
		b.WriteString("| Difference | Requests |\n|---|---|\n")
		for _, r := range reasons {
			if about[r][0].Section == s {
				fmt.Fprintf(b, "| %s | %s |\n", strings.ReplaceAll(r, "|", `\|`), requests(about[r]))
			}
		}
	}
}

// requests are the kinds of requests that differences are about. Most are seen at brokers; what only a controller does says so.
func requests(found []differential.Difference) string {
	atBroker := map[string]bool{}
	var names []string
	for _, d := range found {
		atBroker[d.API] = atBroker[d.API] || !isAtController(d)
		if !slices.Contains(names, d.API) {
			names = append(names, d.API)
		}
	}
	for i, name := range names {
		if !atBroker[name] {
			names[i] += " (to a controller)"
		}
	}
	return strings.Join(names, ", ")
}
