package experiments

import (
	"fmt"
	"io"
	"strings"

	"github.com/lockstep/lockstep/sim/measure"
	"github.com/lockstep/lockstep/sim/words"
)

// The picture's measures, in pixels.
const (
	margin     = 16
	headHeight = 84
	rowHeight  = 26
	barHeight  = 12
	panelWidth = 190 // of a column's bars
	valueWidth = 90  // for the number behind a bar
	letter     = 7   // the width of one, about

	outageWidth, outageValueWidth = 110, 50 // narrower, because there are many such columns
)

const (
	black, grey, faint = "#1f2328", "#59636e", "#d1d9e0"
	blue               = "#2b6cb0"
)

// WriteSVG draws the table: bars for each column, or a point for each case. The whiskers are the
// bounds.
func (t *Table) WriteSVG(w io.Writer) error {
	p := &picture{}
	if t.experiment.Points {
		p.points(t)
	} else {
		p.bars(t)
	}
	p.text(margin, 28, 17, "start", black, t.Name)
	p.text(margin, 48, 12, "start", grey, t.Question)
	p.width = max(p.width, 2*margin+letter*len(t.Question))
	if notes := t.experiment.notes; notes != "" {
		p.height = p.lines(margin, p.height+margin, 12, (p.width-2*margin)/letter, grey, notes)
	}
	_, err := fmt.Fprintf(w, svgHead+"%[3]s</svg>\n", p.width, p.height, p.String())
	return err
}

const svgHead = `<svg xmlns="http://www.w3.org/2000/svg" width="%d" height="%d" viewBox="0 0 %[1]d %[2]d"
  font-family="DejaVu Sans, Helvetica, Arial, sans-serif">
<rect width="100%%" height="100%%" fill="#fff"/>
`

// picture is an SVG under construction.
type picture struct {
	strings.Builder
	width, height int
}

// bars draws a panel for each column, with a bar for each case.
func (p *picture) bars(t *Table) {
	x := 2 * margin
	for _, row := range t.Rows {
		x = max(x, 2*margin+letter*len(row.Label))
	}
	tops, bottom := p.rowLabels(t, x-8)
	for j, c := range t.experiment.Columns {
		s := t.scaleOf(j)
		p.text(x, headHeight, 12, "start", grey, labelOf(c.Name))
		for _, row := range t.Rows {
			p.bar(x, tops[row], s, &row.Cells[j])
		}
		x += max(s.width+s.labelWidth, letter*len(labelOf(c.Name))+margin)
	}
	p.width, p.height = x+margin, bottom+margin
}

// scale is how a panel draws its numbers.
type scale struct {
	most              float64 // the number of a bar with the whole width
	width, labelWidth int
	label             func(c *Cell) string
}

// scaleOf returns a column's own scale, or the common scale of all outages.
func (t *Table) scaleOf(column int) scale {
	s := scale{0, panelWidth, valueWidth, func(c *Cell) string { return measure.Number(c.Value) }}
	isShared := t.experiment.hasOutages()
	if isShared {
		s.width, s.labelWidth, s.label = outageWidth, outageValueWidth, (*Cell).outage
	}
	for _, row := range t.Rows {
		for j := range row.Cells {
			if j == column || isShared {
				s.most = max(s.most, row.Cells[j].High)
			}
		}
	}
	return s
}

// rowLabels writes the labels so that they end at x, under the titles of their scenarios. It
// returns the y of each row's bars, and the y below the last row.
func (p *picture) rowLabels(t *Table, x int) (tops map[*Row]int, y int) {
	tops, y = map[*Row]int{}, headHeight+margin
	for _, rows := range t.byScenario() {
		if title := rows[0].Scenario; title != "" {
			p.text(margin, y+barHeight, 14, "start", black, title)
			y += rowHeight
		}
		for _, row := range rows {
			p.text(x, y+barHeight, 12, "end", black, row.Label)
			tops[row] = y
			y += rowHeight
		}
	}
	return tops, y
}

// bar is a number, with its bounds.
func (p *picture) bar(x, y int, s scale, c *Cell) {
	at := func(value float64) int { return int(float64(s.width) * value / max(s.most, 1e-9)) }
	p.rect(x, y, max(at(c.Value), 1), blue)
	p.line(x+at(c.Low), y+barHeight/2, x+at(c.High), y+barHeight/2, black)
	p.text(x+max(at(c.High), at(c.Value))+6, y+barHeight-1, 11, "start", black, s.label(c))
}

func (p *picture) rect(x, y, width int, colour string) {
	fmt.Fprintf(p, `<rect x="%d" y="%d" width="%d" height="%d" fill="%s"/>`+"\n",
		x, y, width, barHeight, colour)
}

// lines writes a text in lines of at most so many letters, and returns the y of the next line.
func (p *picture) lines(x, y, size, letters int, colour, text string) int {
	for line := range strings.SplitSeq(words.Wrap(text, letters+1, ""), "\n") {
		p.text(x, y, size, "start", colour, line)
		y += size + 4
	}
	return y
}

func (p *picture) line(x1, y1, x2, y2 int, colour string) {
	fmt.Fprintf(p, `<line x1="%d" y1="%d" x2="%d" y2="%d" stroke="%s" stroke-width="1.5"/>`+"\n",
		x1, y1, x2, y2, colour)
}

func (p *picture) text(x, y, size int, anchor, colour, text string) {
	fmt.Fprintf(p, `<text x="%d" y="%d" font-size="%d" text-anchor="%s" fill="%s">%s</text>`+"\n",
		x, y, size, anchor, colour, escape.Replace(text))
}

var escape = strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;")
