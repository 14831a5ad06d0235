package apprun

import (
	"fmt"
	"sync"

	"github.com/lockstep/lockstep/internal/base/safetext"
)

// console shows the messages of a search's first run at once, because most first attempts fail for
// their setup. It shows the first lines, and after those only lines that name an error. It omits a
// line that differs from an earlier one only in its numbers.
type console struct {
	report func(string)

	mu           sync.Mutex
	lines, shown int
	seen         map[string]bool
}

func (c *console) show(n *note) {
	const firstLines, mostLines, width = 20, 50, 300
	c.mu.Lock()
	defer c.mu.Unlock()
	form := numberText.ReplaceAllString(n.Text, "")
	if c.seen[form] || c.shown == mostLines {
		return
	}
	if c.lines++; c.lines == firstLines+1 {
		c.report("  (from here on, only errors)")
	}
	if c.lines > firstLines && !n.IsNotable {
		return
	}
	c.seen[form] = true
	text := []rune(safetext.Line(n.Text))
	c.report(fmt.Sprintf("  %s: %s", n.Actor, string(text[:min(len(text), width)])))
	if c.shown++; c.shown == mostLines {
		c.report("  (no further lines; the report of a failure has all)")
	}
}
