package osseam

import (
	"crypto/x509"
	"errors"
	"fmt"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
)

// What an operator has to mend is told at once, and not after minutes of trying.
func TestLoginsThatCannotSucceedAreNotRepeated(t *testing.T) {
	for err, want := range map[error]bool{ // order: each alone
		kerr.UnsupportedSaslMechanism: true, kerr.SaslAuthenticationFailed: true, error(x509.UnknownAuthorityError{}): true,
		error(x509.HostnameError{Certificate: &x509.Certificate{}, Host: "n1"}): true, kerr.NotLeaderForPartition: false, errors.New("connection refused"): false,
	} {
		if got := isHopeless(fmt.Errorf("asking: %w", err)); got != want {
			t.Errorf("%v: %v", err, got)
		}
	}
}
