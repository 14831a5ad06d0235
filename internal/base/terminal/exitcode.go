package terminal

// The exit codes of lockstepd's commands.
const (
	ExitOK     = 0
	ExitFailed = 1
	ExitUsage  = 2 // the command line or the configuration is wrong
)
