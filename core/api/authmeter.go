package api

import (
	"errors"

	"github.com/lockstep/lockstep/core/wire"
	"github.com/lockstep/lockstep/network"
)

// FailedAuthentications counts the connections that failed to authenticate, by listener name.
func (s *Server) FailedAuthentications() map[string]int64 {
	failed := map[string]int64{}
	for _, l := range s.admission.listeners {
		failed[l.name] += l.failedAuth
	}
	return failed
}

// isAuthenticationFailure reports whether a connection ended in a failed TLS handshake, or with a
// request that came before SASL authentication.
func isAuthenticationFailure(err error) bool {
	var handshake *network.HandshakeError
	return errors.As(err, &handshake) || errors.Is(err, wire.ErrTooEarly)
}
