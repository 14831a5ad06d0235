// Package invariant has the assertions of the packages below the core. The core, and the code above
// it, use the same assertions through core/invariant.
package invariant

import "fmt"

// Violation is what a broken assertion panics with. The simulator recovers it as a verdict; the
// daemon dies of it.
type Violation struct{ Text string }

func (v Violation) Error() string { return "invariant broken: " + v.Text }

// Check panics with a Violation unless ok.
func Check(ok bool, format string, args ...any) {
	if !ok {
		panic(Violation{fmt.Sprintf(format, args...)})
	}
}
