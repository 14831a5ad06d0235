package schedule

import (
	"os"
	"slices"
	"strings"
	"testing"
)

func schedulesPage(t *testing.T) string {
	t.Helper()
	page, err := os.ReadFile("../../docs/schedules.md")
	if err != nil {
		t.Fatal(err)
	}
	return string(page)
}

func TestDocsDescribeEveryField(t *testing.T) {
	page := schedulesPage(t)
	for _, f := range slices.Concat(
		new(ClusterOptions).fields(), new(TopicOptions).lineFields(), new(ProducerOptions).fields(),
		new(ConsumerOptions).fields(), new(GroupOptions).fields(), new(TxnOptions).fields(),
		new(TransactionOptions).fields(), new(ShareOptions).fields(), new(Fault).fields(),
		new(TierOptions).fields(), new(NodeOptions).fields(), new(LiveOptions).fields(),
		new(Window).fields(), new(Placement).fields(), new(Distance).fields(),
		new(RuleOptions).fields(),
	) {
		if !strings.Contains(page, "`"+f.Key+"`") {
			t.Errorf("docs/schedules.md lacks the field %s", f.Key)
		}
	}
}

func TestDocsExampleIsAValidSchedule(t *testing.T) {
	_, example, _ := strings.Cut(schedulesPage(t), "```schedule\n")
	example, _, _ = strings.Cut(example, "```")
	if _, err := ParseSchedule(example); err != nil {
		t.Error(err)
	}
}
