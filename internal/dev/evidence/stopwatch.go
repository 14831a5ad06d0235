package main

import (
	"os"
	"time"
)

// stopwatch measures a command's time. A file keeps that time through an interruption.
type stopwatch struct {
	file  string
	began time.Time
}

func startStopwatch(file string) stopwatch {
	text, _ := os.ReadFile(file) // a first attempt has none
	earlier, _ := time.ParseDuration(string(text))
	return stopwatch{file, time.Now().Add(-earlier)}
}

// lap returns and saves the time so far.
func (s stopwatch) lap() time.Duration {
	took := time.Since(s.began)
	_ = os.WriteFile(s.file, []byte(took.String()), 0o644) // reset reports a missing file
	return took
}

// reset makes the command's next run start at zero.
func (s stopwatch) reset() error { return os.Remove(s.file) }
