// Lockstep runs the broker's core in a simulated world: thousands of failure schedules, each from one
// seed, each replayed bit for bit.
package main

import "github.com/lockstep/lockstep/sim/cli"

func main() { cli.Main() }
