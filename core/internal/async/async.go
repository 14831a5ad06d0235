// Package async combines operations that report their end through a callback.
package async

// InOrder runs steps one after the other until one fails.
func InOrder(steps []func(next func(error)), done func(error)) {
	if len(steps) == 0 {
		done(nil)
		return
	}
	steps[0](func(err error) {
		if err != nil {
			done(err)
			return
		}
		InOrder(steps[1:], done)
	})
}
