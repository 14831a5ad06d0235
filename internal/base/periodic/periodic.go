// Package periodic lets the core declare its periodic tasks, so that the simulator can check at the
// end of a run that none has stopped (I46). A declaration does nothing in the daemon.
//
// Declare a task where its owner is created, and not where its timer is armed: the check must also
// see a timer that was never armed.
package periodic

// Timer is a scheduler.Timer, which this layer cannot import.
type Timer interface{ Stop() bool }

// Task is work that a node repeats on a timer. It has either IsBetweenRuns or Run.
type Task struct {
	Name  string
	Timer func() Timer // returns the timer of the next run, or nil
	// IsBetweenRuns is false while a run is under way, and while the task is turned off.
	IsBetweenRuns func() bool
	// Run runs the task once, whatever its timer does.
	Run func()
}

// Registry is a loop that collects the tasks of its node.
type Registry interface{ AddTask(Task) }

// Declare declares a task whose timer is armed whenever isBetweenRuns returns true. timer points to
// the variable that holds the timer.
func Declare[T Timer](loop any, name string, timer *T, isBetweenRuns func() bool) {
	Add(loop, Task{Name: name, Timer: func() Timer { return *timer }, IsBetweenRuns: isBetweenRuns})
}

// DeclareLazy declares a task whose timer is armed only while the task has something to watch. At
// any other time run must do nothing.
func DeclareLazy[T Timer](loop any, name string, timer *T, run func()) {
	Add(loop, Task{Name: name, Timer: func() Timer { return *timer }, Run: run})
}

// Add gives a task to a loop that is a Registry.
func Add(loop any, t Task) {
	if r, ok := loop.(Registry); ok {
		r.AddTask(t)
	}
}
