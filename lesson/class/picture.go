package class

import (
	"cmp"
	"fmt"
	"html"
	"math"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/internal/base/safetext"
	"github.com/lockstep/lockstep/sim/words"
)

// PictureName is the file in a class's directory for its Picture.
const PictureName = "class.svg"

// The picture's measures, in pixels.
const (
	width                    = 900
	left, right, top, bottom = 80, 860, 80, 480 // of the plot
	lineHeight               = 18
	legendLetters            = 110
)

// point is the students whose rules have the same result.
type point struct {
	seconds, lost float64
	students      []string
}

// Picture plots the students of the open lab as SVG: lost records against time without service.
// It returns "" for any other class.
func (c *Class) Picture(marks []Mark) string {
	if c.lab == nil || !c.lab.IsOpen {
		return ""
	}
	points := pointsOf(marks)
	var p plot
	for _, pt := range points {
		p.seconds, p.lost = max(p.seconds, pt.seconds), max(p.lost, pt.lost)
	}
	p.text(left, 30, 18, "start", c.lab.Title)
	p.text(left, 52, 13, "start", "Each point is a pair of rules for commit and election, "+
		"in the same four network partitions.")
	p.axes()
	y := bottom + 70
	for i, pt := range points {
		p.mark(i+1, pt)
		legend := fmt.Sprintf("%.0f lost, %.1f s: %s", pt.lost, pt.seconds,
			safetext.Line(strings.Join(pt.students, "; ")))
		p.text(left-12, y, 12, "end", fmt.Sprint(i+1))
		for line := range strings.SplitSeq(words.Wrap(legend, legendLetters, ""), "\n") {
			p.text(left, y, 12, "start", line)
			y += lineHeight
		}
	}
	return fmt.Sprintf(`<svg xmlns="http://www.w3.org/2000/svg" width="%d" height="%d" `+
		`viewBox="0 0 %[1]d %[2]d" font-family="DejaVu Sans, Helvetica, Arial, sans-serif">
<rect width="100%%" height="100%%" fill="#fff"/>
%[3]s</svg>
`, width, y, p.String())
}

// pointsOf returns the points from left to right.
func pointsOf(marks []Mark) (points []point) {
	for _, m := range marks {
		if m.Service == nil {
			continue
		}
		seconds, lost := math.Round(10*m.Service.Downtime().Seconds())/10, float64(m.Service.Lost)
		at := slices.IndexFunc(points, func(p point) bool { return p.seconds == seconds && p.lost == lost })
		if at < 0 {
			at, points = len(points), append(points, point{seconds: seconds, lost: lost})
		}
		points[at].students = append(points[at].students, m.Student)
	}
	slices.SortFunc(points, func(a, b point) int {
		return cmp.Or(cmp.Compare(a.seconds, b.seconds), cmp.Compare(b.lost, a.lost))
	})
	return points
}

// plot is an SVG under construction.
type plot struct {
	strings.Builder
	seconds, lost float64 // at the ends of the axes
}

func (p *plot) x(seconds float64) int { return left + int((right-left)*seconds/p.seconds) }
func (p *plot) y(lost float64) int    { return bottom - int((bottom-top)*lost/p.lost) }

// tick returns a round step that divides an axis into at most eight parts, and the axis's end.
func tick(most float64) (step, end float64) {
	for scale := 1.0; ; scale *= 10 {
		for _, factor := range []float64{1, 2, 5} {
			if step = factor * scale; 8*step > most {
				return step, step * (math.Floor(most/step) + 1)
			}
		}
	}
}

func (p *plot) axes() {
	var across, up float64
	across, p.seconds = tick(p.seconds)
	up, p.lost = tick(p.lost)
	for s := 0.0; s <= p.seconds; s += across {
		p.line(p.x(s), top, p.x(s), bottom)
		p.text(p.x(s), bottom+26, 12, "middle", fmt.Sprintf("%.0f", s))
	}
	for n := 0.0; n <= p.lost; n += up {
		p.line(left, p.y(n), right, p.y(n))
		p.text(left-18, p.y(n)+4, 12, "end", fmt.Sprintf("%.0f", n))
	}
	p.text((left+right)/2, bottom+46, 13, "middle", "time without service (s)")
	fmt.Fprintf(p, `<g transform="translate(24 %d) rotate(-90)">`, (top+bottom)/2)
	p.text(0, 0, 13, "middle", "acknowledged records lost")
	p.WriteString("</g>\n")
}

// mark draws a point with its number. More students make it larger.
func (p *plot) mark(number int, pt point) {
	x, y := p.x(pt.seconds), p.y(pt.lost)
	fmt.Fprintf(p, `<circle cx="%d" cy="%d" r="%.1f" fill="#9ec5f0" fill-opacity="0.8" `+
		`stroke="#2b6cb0"/>`+"\n", x, y, 8+math.Sqrt(float64(len(pt.students))))
	p.text(x, y+4, 11, "middle", fmt.Sprint(number))
}

func (p *plot) line(x1, y1, x2, y2 int) {
	fmt.Fprintf(p, `<line x1="%d" y1="%d" x2="%d" y2="%d" stroke="#d1d9e0"/>`+"\n", x1, y1, x2, y2)
}

// notXML replaces the two characters that XML forbids and that are no control characters.
var notXML = strings.NewReplacer("\ufffe", "?", "\uffff", "?")

func (p *plot) text(x, y, size int, anchor, text string) {
	fmt.Fprintf(p, `<text x="%d" y="%d" font-size="%d" text-anchor="%s" fill="#1f2328">%s</text>`+"\n",
		x, y, size, anchor, html.EscapeString(notXML.Replace(text)))
}
