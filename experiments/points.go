package experiments

import (
	"fmt"
	"image"
	"math"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/sim/measure"
)

// The measures of a scatter plot, in pixels.
const (
	plotWidth, plotHeight = 560, 200
	plotLeft              = margin + 44
	belowZero             = 44                           // room for the labels of points at 0
	plotPitch             = plotHeight + belowZero + 116 // from one scenario to the next
	labelHeight           = 15
	near                  = 12 // points that are nearer to each other share a block of labels
	ticks                 = 4
)

// plot is what a scatter plot shows of a row.
type plot struct {
	xName, yName string
	x, y         func(row *Row) Cell
	bars         []string // columns in percent, named "what, where", to draw next to the plot
}

// plotOf is the experiment's own plot, or its first column against its second.
func plotOf(e *Experiment) *plot {
	if e.plot != nil {
		return e.plot
	}
	return &plot{
		xName: labelOf(e.Columns[0].Name), x: func(row *Row) Cell { return row.Cells[0] },
		yName: labelOf(e.Columns[1].Name), y: func(row *Row) Cell { return row.Cells[1] },
	}
}

// points draws a scatter plot for each scenario, all to the same scale.
func (p *picture) points(t *Table) {
	s := scatter{plot: plotOf(t.experiment), top: headHeight + 36}
	for _, row := range t.Rows {
		s.across, s.up = max(s.across, s.x(row).High), max(s.up, s.y(row).High)
	}
	s.across, s.up = roundUp(s.across), roundUp(s.up)
	p.width = plotLeft + plotWidth + 3*margin
	for _, rows := range t.byScenario() {
		p.text(margin, s.top-40, 14, "start", black, rows[0].Scenario)
		p.axes(&s)
		p.marks(&s, rows)
		p.percentBars(&s, rows)
		s.top += plotPitch
	}
	p.height = s.top - 60
}

// scatter is the position and the scale of one plot.
type scatter struct {
	*plot
	top        int
	across, up float64
}

func (s *scatter) at(x, y float64) image.Point {
	return image.Pt(plotLeft+int(plotWidth*x/s.across), s.top+plotHeight-int(plotHeight*y/s.up))
}

func (p *picture) axes(s *scatter) {
	origin, corner := s.at(0, 0), s.at(s.across, s.up)
	bottom := origin.Y + belowZero
	p.line(origin.X, origin.Y, corner.X, origin.Y, faint)
	p.line(origin.X, bottom, corner.X, bottom, grey)
	p.line(origin.X, bottom, origin.X, corner.Y, grey)
	p.text(corner.X, bottom+34, 12, "end", grey, s.xName)
	p.text(margin, corner.Y-16, 12, "start", grey, s.yName)
	for i := range ticks + 1 {
		x, y := s.across*float64(i)/ticks, s.up*float64(i)/ticks
		p.text(s.at(x, 0).X, bottom+18, 11, "middle", grey, measure.Number(x))
		p.text(origin.X-8, s.at(0, y).Y+4, 11, "end", grey, measure.Number(y))
	}
}

// mark is a point with the labels of the cases that are there.
type mark struct {
	at     image.Point
	labels []string
}

// marks draws each case as a point with its confidence intervals and its label.
func (p *picture) marks(s *scatter, rows []*Row) {
	var marks []mark
	var taken []image.Rectangle
	for _, row := range rows {
		x, y := s.x(row), s.y(row)
		at := s.at(x.Value, y.Value)
		low, high := s.at(x.Low, y.Low), s.at(x.High, y.High)
		p.line(low.X, at.Y, high.X, at.Y, grey)
		p.line(at.X, low.Y, at.X, high.Y, grey)
		fmt.Fprintf(p, `<circle cx="%d" cy="%d" r="5" fill="%s"/>`+"\n", at.X, at.Y, blue)
		taken = append(taken, around(at, 7), span(low, high))
		i := slices.IndexFunc(marks, func(m mark) bool { return at.In(around(m.at, near)) })
		if i < 0 {
			i, marks = len(marks), append(marks, mark{at: at})
		}
		label := row.Label
		if y.Value > 0 && s.at(0, 0).Y-at.Y < near { // it would look like 0
			label += " (" + measure.Number(y.Value) + ")"
		}
		marks[i].labels = append(marks[i].labels, label)
	}
	zero := s.at(0, 0)
	room := image.Rect(zero.X+4, s.top-12, zero.X+plotWidth+2*margin, zero.Y+belowZero)
	taken = append(taken, span(zero, s.at(s.across, 0)))
	var labelled []image.Rectangle
	for _, m := range marks {
		box := m.place(room, taken, labelled)
		labelled = append(labelled, box)
		taken = append(taken, box.Inset(-3), span(anchor(box, m.at), m.at))
		p.label(m, box)
	}
}

func around(at image.Point, reach int) image.Rectangle {
	return image.Rectangle{Min: at, Max: at}.Inset(-reach)
}

// span is a box around the line between two points.
func span(a, b image.Point) image.Rectangle {
	return image.Rectangle{Min: a, Max: b}.Canon().Inset(-2)
}

// place returns the box for the point's labels: the nearest one within room that overlaps nothing
// taken, and whose line to the point crosses no other label.
func (m mark) place(room image.Rectangle, taken, labelled []image.Rectangle) image.Rectangle {
	size := image.Pt(0, labelHeight*len(m.labels))
	for _, label := range m.labels {
		size.X = max(size.X, letter*len(label))
	}
	best, least := image.Rectangle{Max: size}.Add(room.Min), math.MaxInt
	for y := room.Min.Y; y+size.Y <= room.Max.Y; y += 2 {
		for x := room.Min.X; x+size.X <= room.Max.X; x += 4 {
			box := image.Rectangle{Max: size}.Add(image.Pt(x, y))
			from := anchor(box, m.at)
			d := from.Sub(m.at)
			far := d.X*d.X + d.Y*d.Y
			if slices.ContainsFunc(labelled, span(from, m.at).Overlaps) {
				far += plotWidth * plotWidth // only if there is no other place
			}
			if far < least && !slices.ContainsFunc(taken, box.Overlaps) {
				best, least = box, far
			}
		}
	}
	return best
}

// anchor is the point of a box's left or right edge at which the line to a point begins.
func anchor(box image.Rectangle, to image.Point) image.Point {
	y := min(max(to.Y, box.Min.Y+labelHeight/2), box.Max.Y-labelHeight/2)
	if 2*to.X > box.Min.X+box.Max.X {
		return image.Pt(box.Max.X, y)
	}
	return image.Pt(box.Min.X, y)
}

// label writes a point's labels into their box, aligned towards the point, with a line to it.
func (p *picture) label(m mark, box image.Rectangle) {
	from, align, gap := anchor(box, m.at), "start", 3
	if from.X == box.Max.X {
		align, gap = "end", -3
	}
	p.line(from.X, from.Y, m.at.X, m.at.Y, blue)
	for i, label := range m.labels {
		p.text(from.X+gap, box.Min.Y+labelHeight*(i+1)-4, 12, align, black, label)
	}
}

// percentBars draws the plot's bars to the right of it: a row for each case.
func (p *picture) percentBars(s *scatter, rows []*Row) {
	const left, length, pitch = plotLeft + plotWidth + 270, 70, 116
	for j, column := range s.bars {
		x := left + pitch*j
		what, where, _ := strings.Cut(column, ", ")
		p.text(x, s.top-16, 11, "start", grey, what+",")
		p.text(x, s.top-2, 11, "start", grey, where)
		for i, row := range rows {
			y := s.top + 12 + 22*i
			if j == 0 {
				p.text(left-10, y+barHeight-1, 12, "end", black, row.Label)
			}
			c := row.cell(column)
			p.rect(x, y, length, faint)
			p.rect(x, y, int(length*c.Value/100), blue)
			p.text(x+length+5, y+barHeight-1, 11, "start", black, c.rounded())
		}
		p.width = x + pitch + margin
	}
}

// roundUp is the end of a scale whose ticks are round numbers.
func roundUp(most float64) float64 {
	step := max(most, 1e-9) / ticks
	size := math.Pow(10, math.Floor(math.Log10(step)))
	for _, x := range []float64{1, 1.5, 2, 2.5, 3, 4, 5, 7.5} {
		if step <= x*size {
			return x * size * ticks
		}
	}
	return 10 * size * ticks
}
