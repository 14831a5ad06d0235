package certificates

import (
	"crypto/rsa"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
)

// ReadReplacement is Read for stores that are to replace s while a node runs. It applies Kafka's
// rules for a dynamic update (KIP-226), and also rejects a certificate that is not valid now.
// If s is nil, there is nothing to replace.
func (s *Set) ReadReplacement(settings map[string]string) (*Set, error) {
	next, err := Read(settings)
	if err != nil || s == nil {
		return next, err
	}
	now := time.Now()
	switch {
	case (len(s.own) == 0) != (len(next.own) == 0):
		err = errors.New("adding or removing a keystore needs a restart")
	case (s.trusted == nil) != (next.trusted == nil):
		err = errors.New("adding or removing a truststore needs a restart")
	case len(s.own) > 0:
		err = errors.Join(s.checkValidity(next, now), s.checkNames(next, settings), s.checkSuites(next))
	}
	if err == nil && settings[role] == rolePeer {
		err = s.checkPeers(next, now)
	}
	if err != nil {
		return nil, errors.New(strings.ReplaceAll(err.Error(), "\n", "; "))
	}
	return next, nil
}

func (s *Set) checkValidity(next *Set, now time.Time) error {
	leaf := next.own[0].Leaf
	switch {
	case now.After(s.own[0].Leaf.NotAfter):
		return nil // the current one does not work either
	case now.Before(leaf.NotBefore):
		return fmt.Errorf("certificate %s is not valid before %s", next.Subject(), minute(leaf.NotBefore))
	case now.After(leaf.NotAfter):
		return fmt.Errorf("certificate %s expired on %s", next.Subject(), minute(leaf.NotAfter))
	case now.After(next.Ends()) && !now.After(s.Ends()):
		return fmt.Errorf("a CA in the chain of %s expired on %s", next.Subject(), minute(next.Ends()))
	}
	return nil
}

func minute(t time.Time) string { return t.UTC().Format("2006-01-02 15:04 UTC") }

// checkNames keeps the node's principal, which ACLs name, and the host names that clients verify.
func (s *Set) checkNames(next *Set, settings map[string]string) error {
	before, after := s.subjects(), next.subjects()
	if !slices.EqualFunc(before, after, strings.EqualFold) && !isTrue(settings[allowDNChanges]) {
		return fmt.Errorf("the distinguished name changes from %s to %s; %s=true allows that",
			strings.Join(before, " and "), strings.Join(after, " and "), allowDNChanges)
	}
	kept := next.alternativeNames()
	lost := slices.DeleteFunc(s.alternativeNames(), func(name string) bool {
		return slices.Contains(kept, name)
	})
	if len(lost) > 0 && !isTrue(settings[allowSANChanges]) {
		return fmt.Errorf("the new certificate lacks the subject alternative names %s; "+
			"%s=true allows that", strings.Join(lost, ", "), allowSANChanges)
	}
	return nil
}

func isTrue(value string) bool { return strings.EqualFold(value, "true") }

func (s *Set) subjects() (names []string) {
	for _, own := range s.own {
		names = append(names, Name(own.Leaf.RawSubject))
	}
	slices.Sort(names)
	return slices.Compact(names)
}

func (s *Set) alternativeNames() (names []string) {
	for _, own := range s.own {
		for _, host := range own.Leaf.DNSNames {
			names = append(names, strings.ToLower(host))
		}
		for _, ip := range own.Leaf.IPAddresses {
			names = append(names, ip.String())
		}
		for _, uri := range own.Leaf.URIs {
			names = append(names, uri.String())
		}
		names = append(names, own.Leaf.EmailAddresses...)
	}
	return names
}

// checkSuites rejects a key of a type for which no cipher suite is enabled.
func (s *Set) checkSuites(next *Set) error {
	if s.hasSuite() && !next.hasSuite() {
		return fmt.Errorf("%s has no suite for the new %s key",
			cipherSuites, next.own[0].Leaf.PublicKeyAlgorithm)
	}
	return nil
}

func (s *Set) hasSuite() bool {
	if s.server.MaxVersion == tls.VersionTLS13 || s.server.CipherSuites == nil {
		return true
	}
	return slices.ContainsFunc(s.own, func(own tls.Certificate) bool {
		_, isRSA := own.Leaf.PublicKey.(*rsa.PublicKey)
		return slices.ContainsFunc(s.server.CipherSuites, func(id uint16) bool {
			return isRSA != strings.Contains(tls.CipherSuiteName(id), "ECDSA")
		})
	})
}

// checkPeers requires that nodes with the current stores and nodes with the new ones can connect
// to each other, because a cluster has both during a renewal. It requires nothing if two nodes
// with the current stores could not connect: this node's stores then say nothing about the others'.
func (s *Set) checkPeers(next *Set, now time.Time) error {
	if s.accepts(s, now) != nil {
		return nil
	}
	const steps = "to change the CA, add the new CA to all truststores, then replace the " +
		"keystores, then remove the old CA"
	if err := s.accepts(next, now); err != nil {
		return fmt.Errorf("nodes with the current truststore would reject the new certificate: "+
			"%w; %s", err, steps)
	}
	if err := errors.Join(next.accepts(s, now), next.accepts(next, now)); err != nil {
		return fmt.Errorf("the new truststore would reject the certificates of nodes: %w; %s", err, steps)
	}
	return nil
}

// accepts verifies a peer's certificate as a server's, and also as a client's if s asks for one.
func (s *Set) accepts(peer *Set, now time.Time) error {
	err := s.verifyChain(chainOf(&peer.own[0]), x509.ExtKeyUsageServerAuth, now)
	if err == nil && s.server.ClientAuth != tls.NoClientCert {
		err = s.verifyChain(chainOf(peer.clientCertificate(nil)), x509.ExtKeyUsageClientAuth, now)
	}
	return err
}
