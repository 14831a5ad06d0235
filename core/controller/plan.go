package controller

import (
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/lockstep/lockstep/core/buggify"
	"github.com/lockstep/lockstep/core/internal/yield"
	"github.com/lockstep/lockstep/core/invariant"
	"github.com/lockstep/lockstep/core/metadata"
)

// plan is a request whose elements are accepted or rejected one by one and written as one batch.
// R is its response, and E the result of an element.
//
// The controller checks a large request in slices, and serves other requests between them. If those
// wrote anything, it checks the accepted elements again in the turn that writes the batch. So the
// batch always follows from the image right before it. A rejection changes nothing, and stands.
type plan[R, E any] struct {
	elements int
	// prepare runs first, perhaps off the loop: it may read only the request. It may be nil.
	prepare func()
	check   func(i int, pass pass) verdict[E]
	// write replaces Controller.write, unless it is nil.
	write        func(records []metadata.Record, done func(error))
	validateOnly bool

	resp    R
	results *[]E                // in resp
	failed  func(*kerr.Error) R // like prepare, it may read only the request
}

// pass counts the checks of a plan's elements. Only the first one charges quotas.
type pass int

const (
	firstPass pass = iota
	secondPass
	passes
)

// verdict is the outcome of one element's check.
type verdict[E any] struct {
	result   E
	accepted bool
	records  []metadata.Record // if accepted
	omitted  bool              // it repeats an earlier element, and has no result
}

// run checks the elements, writes their records, and responds when those have committed.
func (p plan[R, E]) run(c *Controller, done func(R)) {
	pace, epoch, offset := yield.For(c.env, p.elements), c.epoch, c.nextOffset
	asClient := c.env.State.Serving()
	respond := func(err error) {
		if err == nil {
			done(p.resp)
			return
		}
		pace.Aside(func() { p.resp = p.failed(err.(*kerr.Error)) }, func() { done(p.resp) })
	}
	if p.write == nil {
		p.write = c.write
	}
	var accepted []planned
	var records []metadata.Record
	check := func(i int) {
		if c.epoch != epoch {
			return
		}
		v := p.check(i, firstPass)
		if v.accepted && !p.validateOnly {
			accepted = append(accepted, planned{i, len(*p.results)})
			records = append(records, v.records...)
		}
		if !v.omitted {
			*p.results = append(*p.results, v.result)
		}
	}
	write := func() {
		if c.epoch != epoch {
			respond(kerr.NotController)
			return
		}
		if c.nextOffset != offset || c.env.Buggify.Fires(buggify.CheckAgain) {
			records = p.checkAgain(accepted)
		}
		asClient(func() { p.write(records, respond) })
	}
	pace.Aside(func() {
		*p.results = make([]E, 0, p.elements)
		if p.prepare != nil {
			p.prepare()
		}
	}, func() { pace.Each(p.elements, check, write) })
}

// planned is an accepted element's index in the request and in the response.
type planned struct{ element, result int }

func (p plan[R, E]) checkAgain(accepted []planned) (records []metadata.Record) {
	for _, at := range accepted {
		v := p.check(at.element, secondPass)
		invariant.Check(!v.omitted, "an accepted element has lost its result")
		(*p.results)[at.result] = v.result
		if v.accepted {
			records = append(records, v.records...)
		}
	}
	return records
}

// mentions counts how often a request names each key.
type mentions[K comparable] map[K]int

// take returns the count of a key, but for a repeated key only once and then 0: one result is enough.
func (m mentions[K]) take(key K) int {
	times := m[key]
	if times > 1 {
		m[key] = 0
	}
	return times
}
