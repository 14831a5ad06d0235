package lab

import (
	"fmt"
	"strings"
)

// model describes a lab's rule to the tests that enumerate its arguments and generate answers.
// The lab's classes.star names the class of each call.
type model struct {
	lab        string
	parameters string
	right      []string        // answers; a later one counts for the classes that only it reaches
	arguments  func() []string // all small ones, as JSON
	// results has, by name, the expressions that an answer returns for one class. They can use the
	// parameters, and the right result.
	results map[string]string

	unreachable   reasons // match a class
	safeResults   reasons // match "class: result"
	safeMutations reasons // match the changed line of the first right answer
}

var models = []*model{&commitModel, &electModel, &truncateModel, &voteModel}

var commitModel = model{
	lab: "1-commit", parameters: "leader, followers, min_isr", right: []string{"right-isr"},
	arguments: func() []string {
		var follower []any
		for _, inISR := range []bool{true, false} {
			const format = `"in_isr":%t,"end_offset":%d,"lag_ms":%d`
			follower = append(follower, fmt.Sprintf(format, inISR, 4, 0))
			for end := 1; end < 4; end++ {
				follower = append(follower,
					fmt.Sprintf(format, inISR, end, 10), fmt.Sprintf(format, inISR, end, 1000))
			}
		}
		return product(`[{"end_offset":4,"high_watermark":%d},[{"id":2,%s},{"id":3,%s}],2]`,
			[]any{1, 4}, follower, follower)
	},
	results: map[string]string{
		"all":      "leader.end_offset",
		"one more": "min(right + 1, leader.end_offset)",
		"wait":     "min(right, leader.high_watermark)",
	},
	safeResults: reasons{
		`^idle:`:             "all records are committed already",
		`^out out x=y=end: `: "all three brokers have the records",
		`(late.*|<end|isr isr .<.=end|isr out x<y=end|out isr y<x=end): wait`: "a member of the " +
			"ISR lacks records, so it catches up or leaves, and another class follows",
	},
	safeMutations: reasons{
		`^return (0|\(leader.high_watermark - 1\))$`: "a lower result changes nothing",
	},
}

var electModel = model{
	lab: "2-elect", parameters: "replicas", right: []string{"right-first", "right-patient"},
	arguments: func() []string {
		lists := []any{
			`"in_isr":true,"in_elr":false`, `"in_isr":false,"in_elr":true`,
			`"in_isr":false,"in_elr":false`,
		}
		alive := []any{true, false}
		return product(`[[{"id":1,"alive":%t,%s},{"id":2,"alive":%t,%s},{"id":3,"alive":%t,%s}]]`,
			alive, lists, alive, lists, alive, lists)
	},
	results: map[string]string{
		"1":    "1 if replicas[0].alive else right",
		"2":    "2 if replicas[1].alive else right",
		"3":    "3 if replicas[2].alive else right",
		"wait": "None",
	},
	unreachable: reasons{
		`isr`: "a broker leaves the ISR when the controller fences it",
		`(?i)isr.*isr.*elr|isr.*elr.*isr|elr.*isr.*isr`: "the ELR is empty while the ISR has " +
			"two members",
		`(?i)isr.*elr.*elr|elr.*isr.*elr|elr.*elr.*isr`: "the ELR has two members only if the " +
			"ISR is empty or has just the leader",
		`^[A-Z ]*(ISR|ELR[A-Z ]*ELR)[A-Z ]*$`: "brokers return one at a time, so the rule has " +
			"waited with one broker down, which is not live",
	},
	safeResults: reasons{
		`^(ISR|ELR) \w+ \w+: 1|^\w+ (ISR|ELR) \w+: 2|(ISR|ELR): 3`: "a member of either list has " +
			"all committed records",
		`(elr|out) .*(elr|out).*: wait`: "two brokers are down, so one returns and elect is " +
			"called again",
	},
}

var truncateModel = model{
	lab: "3-truncate", parameters: "log, leader", right: []string{"right-epochs"},
	arguments: func() (all []string) {
		const epoch = `{"epoch":%d,"start_offset":%d,"end_offset":%d}`
		const format = `[{"end_offset":%d,"high_watermark":%d,"epochs":[%s]},` +
			`{"epoch":%d,"end_offset":%d}]`
		var epochs []string
		for i := range 3 { // the epochs 1, 3 and 5 have two records each
			epochs = append(epochs, fmt.Sprintf(epoch, 2*i+1, 2*i, 2*i+2))
			all = append(all, product(format,
				[]any{2 * (i + 1)}, []any{0, 1, 2}, []any{strings.Join(epochs, ",")},
				[]any{0, 1, 2, 3, 4}, []any{0, 1, 2, 3, 4, 5})...)
		}
		return all
	},
	results: map[string]string{
		"all":            "0",
		"high watermark": "log.high_watermark",
		"one more":       "max(right - 1, 0)",
		"one less":       "min(right + 1, log.end_offset)",
		"nothing":        "log.end_offset",
	},
	unreachable: reasons{
		`same (shorter|equal) last`: "the leader has the follower's last record",
		`earlier .* last`:           "the leader's epoch is not above the follower's last one",
		`earlier longer .* hw=at`: "the logs diverge before the leader's epoch begins, and no " +
			"record after that is committed",
	},
	safeResults: reasons{
		`^neither: high watermark`: "the logs share no record, so the high watermark is 0",
		`longer followed .*: one less`: "the leader checks again, and the next call has another " +
			"class",
		`earlier longer .*: one more`: "the logs diverge before the leader's epoch begins",
	},
}

var voteModel = model{
	lab: "4-vote", parameters: "candidate, own", right: []string{"right-raft"},
	arguments: func() []string {
		values := []any{1, 2, 3, 4, 5}
		return product(
			`[{"id":%d,"last_epoch":%d,"end_offset":%d},{"id":2,"last_epoch":3,"end_offset":3}]`,
			[]any{1, 3}, values, values)
	},
	results: map[string]string{"grant": "True", "deny": "False"},
	safeResults: reasons{
		`epoch= end= .*: deny`: "of two equal logs, the other one still gets the vote",
	},
}

var safeInTheOpenLab = reasons{
	`for f in followers if True`: "the leader waits for all replicas, and each split heals",
}
