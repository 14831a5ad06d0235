package experiments

import (
	"strings"
	"testing"
)

func TestOutagesShareAScaleAndSayWhatNeverResumed(t *testing.T) {
	table := quick(outageTable())
	var text, picture strings.Builder
	table.Print(&text)
	if err := table.WriteSVG(&picture); err != nil {
		t.Fatal(err)
	}
	if strings.Contains(text.String(), "A 0 occurred") || !strings.Contains(text.String(), " never ") ||
		!strings.Contains(picture.String(), ">never<") {
		t.Errorf("%s\n%s", &text, &picture)
	}
	for name, isNever := range map[string]bool{ // order: each alone
		kafkaCase + muteBroker: true, kafkaCase + zoneCrashes: false, ownCase + muteBroker: false,
	} {
		if got := table.cell(name, "write").outage(); isNever != (got == "never") {
			t.Errorf("%s: writes stop for %s", name, got)
		}
	}
	for column := range outageColumns {
		if most := table.scaleOf(column).most; most != table.scaleOf(0).most {
			t.Errorf("column %d has its own scale, up to %v", column, most)
		}
	}
}
