package run

import "github.com/lockstep/lockstep/sim/internal/judge"

// Promise is a guarantee that runs are checked for. A violation such as "P1 broken" names it.
type Promise = judge.Promise

// Promises returns the table of promises.
func Promises() []Promise { return judge.Promises() }
