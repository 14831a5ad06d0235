package main

import "math"

const (
	// lightShare is the part of the mixed load's rate at which latency is compared.
	lightShare = 0.1
	// carriedMs is the p99 below which a server carries a rate.
	carriedMs = 100
)

// endToEnd measures the latency of the mixed load at a low rate, and then finds the highest rate.
func endToEnd(j job) []result {
	x := startMixed(j)
	light := lightShare * j.Row.Rate
	results := x.run(light, j.Row.For, windows)
	highest := highestRate(j.Row.Rate, func(rate float64) bool {
		return x.run(rate, j.Row.For/4, 1)[0].P99Ms < carriedMs
	})
	for i := range results {
		results[i].HighestRate = highest
	}
	return results
}

// highestRate doubles or halves a rate until the server carries one rate and not the next, and
// then bisects to within a tenth. It returns 0 if no rate is carried.
func highestRate(first float64, carries func(rate float64) bool) float64 {
	const least, most, bisections = 1.0 / 16, 128, 3 // the limits are multiples of first
	var low, high float64
	for rate := first; low == 0 || high == 0; {
		if rate < least*first || rate > most*first {
			return low
		}
		carried := carries(rate)
		if !carried { // one stall must not halve the result
			carried = carries(rate)
		}
		if carried {
			low, rate = rate, 2*rate
		} else {
			high, rate = rate, rate/2
		}
	}
	for range bisections {
		if rate := math.Sqrt(low * high); carries(rate) {
			low = rate
		} else {
			high = rate
		}
	}
	return low
}
