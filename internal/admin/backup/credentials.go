package backup

import (
	"fmt"
	"slices"

	"github.com/lockstep/lockstep/core/auth"
)

// credentialWarnings warns if a listener uses SCRAM and the restored cluster would have no users.
func (r *restore) credentialWarnings() []string {
	listener := r.listenerWithoutUsers()
	if listener == "" {
		return nil
	}
	return []string{fmt.Sprintf("listener %s uses SCRAM, but the backup has no credentials. "+
		"No SCRAM user can authenticate unless you restore all controllers, into empty log "+
		"directories, with --add-scram for the brokers' user and an administrator", listener)}
}

// listenerWithoutUsers names a listener that uses SCRAM, if the new cluster has no credentials.
// A node without the controller role cannot know what --add-scram gave the controllers.
func (r *restore) listenerWithoutUsers() string {
	cfg := r.o.Config
	if r.from.Credentials || len(r.o.Users) > 0 {
		return ""
	}
	isScram := func(m string) bool { return m == auth.ScramSHA256 || m == auth.ScramSHA512 }
	for _, l := range cfg.Listeners {
		if sasl := cfg.SASL(l.Name); sasl != nil && slices.ContainsFunc(sasl.Mechanisms, isScram) {
			return l.Name
		}
	}
	return ""
}
