package schedule

import (
	"sync"

	"github.com/lockstep/lockstep/internal/base/release"
)

// Version names the schedules' format and meaning.
const Version = "lockstep-1"

// Build names the program in the schedules and results that it writes: the version, and the commit where it was built from one.
var Build = sync.OnceValue(func() string { return Version + release.CommitSuffix() })
