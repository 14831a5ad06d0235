package scoreboard

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/lockstep/lockstep/internal/testkit/recorded"
)

// row is all that came of a client with some settings.
type row struct {
	client   string
	version  string
	settings Settings
	results  []Result
}

// rows has the results in the order of the clients, and of their settings. It leaves out outages that not
// all have met yet.
func rows(clients []string, results []Result) (all []row) {
	for _, name := range clients {
		for _, s := range settings[name] {
			r := row{client: name, settings: s}
			for _, one := range results {
				if one.Client == name && one.Settings == s.Name && one.Failed == "" {
					r.results, r.version = append(r.results, one), one.Version
				}
			}
			if len(r.results) > 0 {
				all = append(all, r)
			}
		}
	}
	met := map[uint64]int{}
	for _, r := range all {
		for _, one := range r.results {
			met[one.Seed]++
		}
	}
	for i := range all {
		all[i].results = slices.DeleteFunc(all[i].results, func(r Result) bool { return met[r.Seed] < len(all) })
	}
	return all
}

func (r *row) sum(count func(*Verdict) int) (n int) {
	for i := range r.results {
		n += count(&r.results[i].Verdict)
	}
	return n
}

// harmed is a cell with how many records something happened to, and in how many outages.
func (r *row) harmed(records func(*Verdict) []int) string {
	outages := r.sum(func(v *Verdict) int { return min(len(records(v)), 1) })
	if outages == 0 {
		return "–"
	}
	return fmt.Sprintf("%d in %d", r.sum(func(v *Verdict) int { return len(records(v)) }), outages)
}

// stalled is a cell with the longest pauses of half of the outages, and of nine in ten.
func (r *row) stalled(pause func(*Verdict) time.Duration) string {
	var all []time.Duration
	for i := range r.results {
		all = append(all, pause(&r.results[i].Verdict))
	}
	if len(all) == 0 {
		return "–"
	}
	slices.Sort(all)
	return fmt.Sprintf("%.0f s, %.0f s", all[len(all)/2].Seconds(), all[len(all)*9/10].Seconds())
}

// Page is docs/clients.md for results of this build and machine.
func Page(clients []string, results []Result) string {
	r := Summarize(clients, results)
	r.Origin = recorded.Here()
	return r.Page()
}

// Page is docs/clients.md.
func (r *Summary) Page() string {
	var b strings.Builder
	fmt.Fprintf(&b, pageHead, r.Origin, r.Outages)
	for _, s := range r.Scores {
		fmt.Fprintf(&b, "| %s | %s | %d | %s | %s | %s | %s | %d |\n", s.Client, s.Settings,
			s.Acknowledged, s.Lost, s.Duplicated, s.Reordered, s.Skipped, s.Failed)
	}
	b.WriteString(pageColumns)
	for _, s := range r.Scores {
		fmt.Fprintf(&b, "| %s | %s | %s | %s |\n",
			s.Client, s.Settings, s.ProducerStall, s.ConsumerStall)
	}
	b.WriteString(pageSettings)
	for _, s := range r.Scores {
		for _, known := range settings[s.Client] {
			if known.Name == s.Settings {
				fmt.Fprintf(&b, "| %s %s | %s | %s | [documentation](%s) |\n",
					s.Client, s.Version, s.Settings, known.Words, known.Says)
			}
		}
	}
	b.WriteString(pageFindings)
	for _, f := range findings {
		fmt.Fprintf(&b, "\n### %s\n\n%s\n\n", f.title, f.text)
		if f.recording != "" {
			fmt.Fprintf(&b, "    $ lockstep explain sim/testdata/live/%s.txt\n", f.recording)
		} else {
			fmt.Fprintf(&b, outageCommand, f.client, f.seed)
		}
	}
	b.WriteString(pageConfirmed)
	b.WriteString(pageMethod)
	b.WriteString(sweepSection(r.Sweeps))
	return b.String()
}

const pageHead = `# Clients in an outage

Client libraries of several languages face the same outages here: brokers are killed, frozen or cut off, lose their power, or have a
slow or full disk, one to three of these at a time. Meanwhile a program produces numbered records and consumes them
in a consumer group. When the cluster has recovered, the brokers' logs show the outcome for each record.
[The sweep](#the-sweep) at the end tries single faults of requests instead.

` + "`make scoreboard`" + ` writes this page from [its record](records/clients.json); do not edit it.
The tables are of %s.

## Lost, duplicated and reordered records

Each row is from the same %d outages. "3 in 2" are 3 records in 2 outages.

| Client | Settings | Acknowledged | Lost | Duplicated | Out of order | Skipped | Failed |
|---|---|---|---|---|---|---|---|
`

const pageColumns = `
| Column | Records that it counts |
|---|---|
| Acknowledged | the library reported the record as written |
| Lost | acknowledged, and in no log |
| Duplicated | in the log more than once |
| Out of order | in the log after a record of the same key that was sent later |
| Skipped | the consumer got later records of the partition, and never this one |
| Failed | the library reported an error. The program does not retry, and this is not counted as a loss |

## Stalls after recovery

The time that a client still stalls after the cluster has recovered: the median and the 90th percentile of the
outages. A producer stalls while records of a partition have no result. A
consumer stalls while it gets none of a partition's acknowledged records. Several runs share the machine,
so a difference of a second or two is noise.

| Client | Settings | Producer | Consumer |
|---|---|---|---|
`

const pageSettings = `
## Settings

Consumers start at the earliest offset; nothing else is set. "Safe" is what the client's documentation recommends. There is
no row for the defaults where they are the safe settings.

| Client | Settings | Meaning | Source |
|---|---|---|---|
`

const pageFindings = `
## Findings

Settings decide most of this table. With ` + "`acks=1`" + ` a record is acknowledged when one broker has it, and is lost if another one becomes leader
before it is replicated. A retry without idempotence may duplicate or reorder a record. Such results follow from
the settings, and are no bug of a library.

The following cases come from 300 outages on build 03121819, and were traced record by record.
Each ends with a command, which you run in a clone of the repository. A recording shows its case
every time. An outage repeats the faults but not the client's timing, so a rare case may not recur.
`

const outageCommand = "    $ go -C interop run . --scoreboard --clients %s --seed %d --outages 1\n"

const pageConfirmed = `
## Client bugs confirmed on Apache Kafka

Both were reproduced on Apache Kafka 4.4.0, apart from the outages above.

### aiokafka: a consumer keeps sending ListOffsets to a former leader

A consumer of aiokafka 0.15.0 that has no committed offset sends ListOffsets to find its first position. If the leader has
just moved, it retries the former leader about ten times a second, and does not request new metadata. It reads nothing
from the partition until the next metadata refresh, by default up to five minutes later.

A lower ` + "`metadata_max_age_ms`" + ` shortens the stall.

### kafka-python: one timeout of InitProducerId is fatal for a producer

A producer of kafka-python 3.0.13 is idempotent by default, and starts with an InitProducerId request. If that request times out,
the producer does not retry it. Every later send fails with "Could not execute transactional request for unknown reasons", although
the brokers are healthy. With a ` + "`transactional_id`" + `, ` + "`init_transactions`" + ` fails, and so does each further call of it.

After this error, close the producer and create a new one. With ` + "`enable_idempotence=False`" + ` a producer sends no InitProducerId,
but its retries may duplicate records.
`

const pageMethod = `
## Method

The cluster is [` + "`lockstep serve`" + `](testing.md) with three brokers, topics of three replicas and ` + "`min.insync.replicas=2`" + `. Its time is the wall
clock's, so the libraries keep their default timeouts. A fault targets a broker, most often a partition leader, and lasts half a
second to six seconds. A power loss is the only fault of its outage, because durability is guaranteed for one machine. A client has 75 seconds after
each outage.

The seed of an outage decides its faults. It does not decide the client's timing, so a second run can have another result;
a recording replays the same on the build that made it.

    $ make scoreboard                                                     # 20 outages; resumes after an interruption
    $ cd interop && go run . --scoreboard --clients kafkajs --seed 7 --outages 1
`
