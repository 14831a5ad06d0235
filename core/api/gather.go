package api

// gather asks about each name once, and gives the answers in their order when all are there.
func gather[T any](k *call, names []string, ask func(name string, done func(T)), done func([]T)) {
	var answers []T
	w := newWaiter(func() { done(answers) })
	step := func(i int) {
		answered := w.add()
		ask(names[i], func(answer T) {
			answers[i] = answer
			answered()
		})
	}
	k.pace.Aside(func() {
		names = once(names)
		answers = make([]T, len(names))
	}, func() { k.pace.Each(len(names), step, w.end) })
}
