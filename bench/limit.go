package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
)

// A limit is the value of a figure when a program does only the work that no broker can avoid.
// Each round of lockstepd measures it again, so both values meet the machine in the same state.

// near is the distance from its limit at which a figure counts as tuned.
const near = 1.3

const limitPrefix = "limit of "

// limit is the figure of a result's limit; 0 if the result has none.
func (f figure) limit() figure {
	return figure{limitPrefix + f.name, f.unit, func(r *result) float64 {
		if r.Limit == nil {
			return 0
		}
		return f.of(r.Limit)
	}}
}

func (f figure) isLimit() bool { return strings.HasPrefix(f.name, limitPrefix) }

// distance is the factor by which a rate is below its limit, or a cost is above it.
func (f figure) distance() figure {
	name := "distance of " + f.name + " from its limit"
	if f.direction() < 0 {
		return f.limit().over(f, name)
	}
	return f.over(f.limit(), name)
}

func nearLimit(f figure) goal { return below(f.distance(), near) }

// showLimits adds the limit of each of these figures after it.
func (r *row) showLimits(figures ...figure) {
	for _, f := range figures {
		at := slices.IndexFunc(r.figures, func(other figure) bool { return other.name == f.name })
		r.figures = slices.Insert(slices.Clone(r.figures), at+1, f.limit())
	}
}

// limitByBare has the row run on bare brokers too, which gives the limits of these figures.
func (r *row) limitByBare(figures ...figure) {
	measure, prepare := r.measure, r.prepare
	r.limitBy(func(ctx context.Context, t *trial) ([]result, error) {
		return t.onBare(ctx, func(bare *trial) ([]result, error) {
			if prepare != nil {
				if err := prepare(ctx, bare); err != nil {
					return nil, err
				}
			}
			return measure(ctx, bare)
		})
	}, figures...)
}

// limitBy has each round of lockstepd end with a measurement of the limits of these figures.
func (r *row) limitBy(limit func(context.Context, *trial) ([]result, error), figures ...figure) {
	r.showLimits(figures...)
	measure := r.measure
	r.measure = func(ctx context.Context, t *trial) ([]result, error) {
		results, err := measure(ctx, t)
		if err != nil || t.warming || t.server.name != lockstepd {
			return results, err
		}
		limits, err := limit(ctx, t)
		if err == nil && len(limits) != len(results) {
			err = errors.New("it has another number of results")
		}
		if err != nil {
			return nil, fmt.Errorf("measuring the limit: %w", err)
		}
		for i := range results {
			results[i].Limit = &limits[i]
		}
		return results, nil
	}
}

// onBare calls measure with a trial of the same row on a new cluster of bare brokers.
func (t *trial) onBare(
	ctx context.Context, measure func(*trial) ([]result, error),
) (results []result, err error) {
	bare := *t
	bare.server = server{name: bareProgram, program: bareProgram}
	bare.cluster, err = bare.server.startCluster(ctx, t.runner.dir, t.row.nodeCount())
	if err != nil {
		return nil, err
	}
	defer bare.cluster.stop()
	if results, err = measure(&bare); err != nil {
		return nil, bare.cluster.withLogs(err)
	}
	return results, nil
}
