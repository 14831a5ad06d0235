package serve

import (
	"fmt"
	"math"
	"strconv"
	"time"
)

// Speed is how many times as fast as the wall clock a cluster's time passes. At 0 the time is
// manual: it passes when a caller advances it, and as far as an answer needs it.
type Speed float64

// Wall is the speed of the wall clock, and Manual has time stand still.
const (
	Wall   Speed = 1
	Manual Speed = 0
)

// mostSpeed is more than any machine reaches with clients at work.
const mostSpeed = 1e6

// ParseSpeed reads "wall", "manual" or a number.
func ParseSpeed(s string) (Speed, error) {
	switch s {
	case "wall":
		return Wall, nil
	case "manual":
		return Manual, nil
	}
	n, err := strconv.ParseFloat(s, 64)
	if err != nil || !(n > 0 && n <= mostSpeed) {
		return 0, fmt.Errorf("%q must be wall, manual or a speed factor", s)
	}
	return Speed(n), nil
}

func (s Speed) String() string {
	switch s {
	case Wall:
		return "wall"
	case Manual:
		return "manual"
	}
	return strconv.FormatFloat(float64(s), 'g', -1, 64)
}

// pace says how far the simulation may go at a moment of the wall clock.
//
// A request is answered at once where only the simulated network and disks take their time: for that
// the simulation runs ahead of its pace, and waits for the wall clock later.
type pace struct {
	speed Speed
	base  time.Duration // of the simulation, at since
	since time.Time
	lead  time.Duration // how far the simulation may run ahead of its pace; manual time has no pace
	// granted is how far manual time passes because of what clients have asked. Some answers are to
	// ask again later, and later has to come.
	granted time.Duration
}

// grant is how much manual time each request has pass.
const grant = 100 * time.Millisecond

// asked takes notice of a request.
func (p *pace) asked(now time.Duration) { p.granted = now + grant }

// The leads. On the real clock the simulation makes up only for the lateness of timers: a long lead
// would stop it for as long afterwards, while clients' timeouts run.
const (
	leadInBubble = time.Second
	realLead     = 2 * time.Millisecond
)

func newPace(speed Speed, now time.Duration, inBubble bool) pace {
	p := pace{speed: speed, base: now, since: time.Now(), lead: realLead}
	if inBubble {
		p.lead = leadInBubble
	}
	return p
}

// due is how far the simulation has to have come by now.
func (p *pace) due() time.Duration {
	return p.base + time.Duration(float64(time.Since(p.since))*float64(p.speed))
}

// allowed is how far the simulation may go if clients wait for answers until a time of it.
func (p *pace) allowed(awaited time.Duration) time.Duration {
	due := p.due()
	if p.speed == Manual {
		return max(due, awaited, p.granted)
	}
	return max(due, min(awaited, due+p.lead))
}

// rests says whether the simulation has nothing to do until the wall clock has moved on. The wall
// clock is always a little ahead of what has been simulated, so that alone is no reason to go on.
// Manual time passes as far as it may even where nothing happens.
func (p *pace) rests(now, next, awaited time.Duration) bool {
	allowed := p.allowed(awaited)
	return now >= allowed || p.speed != Manual && next > allowed
}

// until is how long the wall clock takes to where the simulation may reach a time; false: for ever.
func (p *pace) until(t time.Duration) (time.Duration, bool) {
	if p.speed == Manual {
		return 0, false
	}
	wait := math.Ceil(float64(t-p.due()) / float64(p.speed)) // a bubble's clock needs more than 0
	return time.Duration(min(max(wait, 0), float64(time.Hour))), true
}

// leapTo has the simulation go on from a time that it is to reach, or has reached, at once.
func (p *pace) leapTo(t time.Duration) {
	if due := p.due(); t > due {
		p.base += t - due
	}
}

// set changes the speed from now on.
func (p *pace) set(s Speed, now time.Duration) {
	p.base, p.since, p.speed = max(p.due(), now), time.Now(), s
}
