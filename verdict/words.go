package verdict

import (
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/lockstep/lockstep/sim/measure"
	"github.com/lockstep/lockstep/sim/words"
)

// summary is the setup in a sentence.
func (s *Setup) summary() string {
	text := words.Count(s.brokers(), "broker")
	if n := s.racks(); n > 0 {
		text += " in " + words.Count(n, "rack")
	}
	switch both := s.combined(); both {
	case 0:
		text += ", " + words.Count(s.controllers(), "separate controller")
	case s.brokers():
		if both == 1 {
			text += ", which is the controller, too"
		} else {
			text += ", which are the controllers, too"
		}
	default:
		all := words.Count(s.controllers(), "controller")
		text += fmt.Sprintf(" and %s, %d of them on the same machines", all, both)
	}
	acks := strconv.Itoa(s.Producer.Acks)
	if s.Producer.Acks == -1 {
		acks = "all"
	}
	return fmt.Sprintf("%s; a topic with %s and min.insync.replicas=%d; producers with acks=%s",
		text, words.Count(s.Topic.RF, "replica"), s.Topic.MinISR, acks)
}

// phrase is an outage for people: how long it is typically, and how long at most.
func (d *Down) phrase(away float64) string {
	typical, most := span(d.Median), span(d.Most)
	switch {
	case 2*d.UntilBack.Seen > d.UntilBack.Of && d.Median-away >= 1:
		return fmt.Sprintf("until it is back, and %s more", span(d.Median-away))
	case 2*d.UntilBack.Seen > d.UntilBack.Of:
		return "until it is back"
	case d.UntilBack.Seen > 0:
		return fmt.Sprintf("%s; until it is back in %s", typical, percent(d.UntilBack))
	case most == typical:
		return typical
	}
	return fmt.Sprintf("%s, at most %s", typical, most)
}

// howLong lets the phrase of an outage follow a verb: "for 3 s", or "until it is back".
func howLong(phrase string) string {
	if strings.HasPrefix(phrase, "until ") {
		return phrase
	}
	return "for " + phrase
}

// phrase is a loss for people: how likely it is, and how much it is at most.
func (l *Loss) phrase() string {
	switch {
	case l.Seen == 0:
		most := measure.Number(100 * l.High)
		return fmt.Sprintf("none in %s (below %s %%)", words.Count(l.Of, "run"), most)
	case l.All:
		return "everything, in " + percent(l.Rate)
	case l.Time >= 2:
		return fmt.Sprintf("up to the last %s, in %s", span(l.Time), percent(l.Rate))
	}
	return fmt.Sprintf("up to %s, in %s", words.Count(l.Most, "record"), percent(l.Rate))
}

// percent is a rate with its bounds.
func percent(r measure.Rate) string {
	low, high := r.Bounds()
	switch {
	case r.Of == 1:
		return "the only run"
	case r.Seen == r.Of:
		return fmt.Sprintf("all %d runs (at least %.0f %%)", r.Of, 100*low)
	}
	share := float64(r.Seen) / float64(r.Of)
	return fmt.Sprintf("%.0f %% of runs (%.0f to %.0f)", 100*share, 100*low, 100*high)
}

// span is a number of seconds for people.
func span(seconds float64) string {
	switch {
	case seconds < 0.95:
		return fmt.Sprintf("%.1f s", seconds)
	case seconds < 120:
		return fmt.Sprintf("%.0f s", seconds)
	}
	return fmt.Sprintf("%.0f min", math.Round(seconds/60))
}

// moment is a short time for people.
func moment(d time.Duration) string { return fmt.Sprintf("%.1f ms", d.Seconds()*1000) }
