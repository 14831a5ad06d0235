// Package exitcode has the exit codes of lockstepd's commands.
package exitcode

// The exit codes.
const (
	OK     = 0
	Failed = 1
	Usage  = 2 // the command line or the configuration is wrong
)
