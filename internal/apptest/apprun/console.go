package apprun

import (
	"fmt"
	"sync"

	"github.com/lockstep/lockstep/internal/base/safetext"
)

// console shows the messages of a search's first run at once, because most first attempts fail for
// their setup. It shows the first lines, and after those only lines that name an error.
type console struct {
	report func(string)

	mu           sync.Mutex
	lines, shown int
}

func (c *console) show(n *note) {
	const firstLines, mostLines, width = 20, 50, 300
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.lines++; c.lines == firstLines+1 {
		c.report("  (from here on, only errors)")
	}
	if c.lines > firstLines && !n.IsNotable || c.shown == mostLines {
		return
	}
	text := []rune(safetext.Line(n.Text))
	c.report(fmt.Sprintf("  %s: %s", n.Actor, string(text[:min(len(text), width)])))
	if c.shown++; c.shown == mostLines {
		c.report("  (no further lines; the report of a failure has all)")
	}
}
