package serve

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
)

// Notice says where a server is. lockstep serve prints it as its only line.
type Notice struct {
	Brokers string `json:"brokers"` // as bootstrap.servers has them
	Control string `json:"control"` // URL of the control API
	Seed    uint64 `json:"seed"`
	Time    string `json:"time"`
	PID     int    `json:"pid"`
	// UnderTest is true if the cluster belongs to a run of lockstep test, which keeps its recording.
	UnderTest bool `json:"underTest,omitempty"`
	// Security is nil if clients connect without TLS and authentication.
	Security *Access `json:"security,omitempty"`
}

// Access is what a client needs to connect to a cluster with TLS or SASL.
type Access struct {
	Protocol  string            `json:"protocol"`            // for security.protocol
	CAFile    string            `json:"caFile,omitempty"`    // a PEM file with the CA to trust
	Mechanism string            `json:"mechanism,omitempty"` // for sasl.mechanism
	User      string            `json:"user,omitempty"`      // the first one
	Passwords map[string]string `json:"passwords,omitempty"` // by user
}

// noticeDir is where the servers of this user leave their notices.
func noticeDir() string {
	return filepath.Join(os.TempDir(), fmt.Sprintf("lockstep-serve-%d", os.Getuid()))
}

// Leave writes the notice where Notices finds it, and returns what takes it away.
func (n *Notice) Leave() (remove func(), err error) {
	public := *n
	public.Security = nil // passwords stay off the disk
	text, err := json.Marshal(public)
	if err == nil {
		err = os.MkdirAll(noticeDir(), 0o700)
	}
	if err == nil {
		err = os.WriteFile(n.file(), text, 0o600)
	}
	return n.Remove, err
}

func (n *Notice) file() string { return filepath.Join(noticeDir(), fmt.Sprintf("%d.json", n.PID)) }

// Remove takes the notice away: the server has ended.
func (n *Notice) Remove() { os.Remove(n.file()) }

// Notices are those of this user's servers, by their process ids. A server that was killed leaves
// its notice behind: no process answers at its address.
func Notices() (all []Notice) {
	names, _ := filepath.Glob(filepath.Join(noticeDir(), "*.json")) // the pattern is well formed
	for _, name := range names {
		var n Notice
		if text, err := os.ReadFile(name); err == nil && json.Unmarshal(text, &n) == nil {
			all = append(all, n)
		}
	}
	slices.SortFunc(all, func(a, b Notice) int { return a.PID - b.PID })
	return all
}
