// Package clustersecurity adds TLS, SASL and ACLs to a test cluster.
//
// The simulation must stay deterministic, and its recording must hold no secret. So TLS ends at a
// broker's door, and so does the check of a password: the broker sees PLAIN with a placeholder, which
// is right only if the client's credentials were. The broker enforces everything else itself, such
// as ACLs and session lifetimes.
package clustersecurity

import (
	"cmp"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net"
	"slices"
	"strings"
	"unicode"

	"github.com/lockstep/lockstep/core/auth"
	"github.com/lockstep/lockstep/internal/testkit/testcerts"
	"github.com/lockstep/lockstep/serve"
	"github.com/lockstep/lockstep/sim/schedule"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Admin is the super user of every cluster with SASL.
const Admin = "admin"

// Options say what a cluster requires of clients. The zero value requires nothing. Users and ACLs
// without Mechanisms imply PLAIN.
type Options struct {
	TLS        bool
	Mechanisms []string
	Users      []User
	ACLs       []string // see parseACL
}

// User is a SASL user. An empty password is replaced with a random one.
type User struct{ Name, Password string }

// IsZero reports whether the options require nothing.
func (o *Options) IsZero() bool { return !o.TLS && !o.hasSASL() }

func (o *Options) hasSASL() bool { return len(o.Mechanisms)+len(o.Users)+len(o.ACLs) > 0 }

// Security is validated Options with their keys. It is immutable, so clusters can share it.
type Security struct {
	authority   *testcerts.Authority // nil without TLS
	mechanisms  []string             // empty without SASL
	names       []string             // of the users; clients use the first one by default
	passwords   map[string]string
	credentials map[[2]string]*auth.Credential // by user and SCRAM mechanism
	acls        []kmsg.CreateACLsRequestCreation
}

// New validates the options. Its errors contain no password.
func New(o Options) (*Security, error) {
	s := &Security{passwords: map[string]string{}, credentials: map[[2]string]*auth.Credential{}}
	if o.TLS {
		s.authority = testcerts.New("Lockstep test CA")
	}
	if !o.hasSASL() {
		return s, nil
	}
	if err := s.addMechanisms(o.Mechanisms); err != nil {
		return nil, err
	}
	users := o.Users
	if !slices.ContainsFunc(users, func(u User) bool { return u.Name == Admin }) {
		users = append(slices.Clone(users), User{Name: Admin})
	}
	for _, u := range users {
		if err := s.addUser(u); err != nil {
			return nil, err
		}
	}
	for _, text := range o.ACLs {
		acls, err := parseACL(text, s.names)
		if err != nil {
			return nil, fmt.Errorf("ACL %q: %w", text, err)
		}
		s.acls = append(s.acls, acls...)
	}
	return s, nil
}

func (s *Security) addMechanisms(names []string) error {
	supported := []string{auth.Plain, auth.ScramSHA256, auth.ScramSHA512}
	for _, name := range names {
		m := strings.ToUpper(strings.TrimSpace(name))
		if !slices.Contains(supported, m) {
			return fmt.Errorf("SASL mechanism %q is not supported in a test cluster; use %s",
				name, strings.Join(supported, ", "))
		}
		if !slices.Contains(s.mechanisms, m) {
			s.mechanisms = append(s.mechanisms, m)
		}
	}
	if s.mechanisms == nil {
		s.mechanisms = []string{auth.Plain}
	}
	return nil
}

func (s *Security) addUser(u User) error {
	isSeparator := func(r rune) bool {
		return !unicode.IsGraphic(r) || unicode.IsSpace(r) || strings.ContainsRune(",;:*\uFFFD", r)
	}
	switch {
	case u.Name == "" || strings.ContainsFunc(u.Name, isSeparator):
		return fmt.Errorf("user %q: a name must not be empty, or contain spaces or any of ,;:*", u.Name)
	case u.Name == "ANONYMOUS":
		return fmt.Errorf("user %s: the brokers use that name among themselves", u.Name)
	case slices.Contains(s.names, u.Name):
		return fmt.Errorf("user %s is specified twice", u.Name)
	}
	password := cmp.Or(u.Password, rand.Text())
	s.names, s.passwords[u.Name] = append(s.names, u.Name), password
	for _, m := range s.mechanisms {
		if !auth.IsScram(m) {
			continue
		}
		salt := []byte(rand.Text())
		salted, err := auth.SaltPassword(m, password, salt, auth.MinIterations)
		if err != nil {
			return fmt.Errorf("user %s: %w", u.Name, err)
		}
		s.credentials[[2]string{u.Name, m}] = auth.NewCredential(m, salted, salt, auth.MinIterations)
	}
	return nil
}

// Start is serve.Start for a cluster with this security. The ACLs are in force when it returns.
func (s *Security) Start(o serve.Options) (*serve.Server, error) {
	if s.authority == nil && s.mechanisms == nil {
		return serve.Start(o)
	}
	o.Schedule = s.configure(o.Schedule)
	config := s.serverTLS(o.Doors)
	o.Doors = slices.Clone(o.Doors)
	for i, d := range o.Doors {
		o.Doors[i] = &door{Door: d, security: s, tls: config}
	}
	server, err := serve.Start(o)
	if err != nil || s.acls == nil {
		return server, err
	}
	if err := createACLs(server, s.acls, schedule.BrokerIDs(&o.Schedule.Options.Cluster)); err != nil {
		_, _ = server.Stop()
		return nil, err
	}
	return server, nil
}

// configure returns a copy of a schedule whose brokers know the users.
func (s *Security) configure(plan *schedule.Schedule) *schedule.Schedule {
	if s.mechanisms == nil {
		return plan
	}
	plan = plan.Clone()
	plan.Options.Live.Users = strings.Join(s.names, ",")
	super := "User:" + Admin + ";User:ANONYMOUS" // nodes and simulated clients do not authenticate
	if plan.Options.Cluster.Login > 0 {
		super += ";User:node"
	}
	if own := plan.Options.Property("super.users"); own != "" {
		super += ";" + own
	}
	plan.Set("super.users=" + super)
	if s.acls != nil {
		plan.Set("authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer")
	}
	return plan
}

// serverTLS is nil without TLS.
func (s *Security) serverTLS(doors []serve.Door) *tls.Config {
	if s.authority == nil {
		return nil
	}
	id := s.authority.Issue("lockstep", func(c *x509.Certificate) {
		for _, d := range doors {
			if host, _, _ := net.SplitHostPort(d.Addr()); net.ParseIP(host) == nil {
				c.DNSNames = append(c.DNSNames, host)
			}
		}
	})
	return &tls.Config{
		Certificates: []tls.Certificate{{Certificate: [][]byte{id.Cert.Raw}, PrivateKey: id.Key}},
		// A pipe has no buffer: a ticket would block while the client writes its first request.
		SessionTicketsDisabled: true,
	}
}

// CA is the certificate that clients must trust, as PEM; nil without TLS.
func (s *Security) CA() []byte {
	if s.authority == nil {
		return nil
	}
	return s.authority.PEM()
}

// Password returns a user's password.
func (s *Security) Password(user string) (password string, ok bool) {
	password, ok = s.passwords[user]
	return password, ok
}

// Access is what clients need to connect; nil if they need nothing. caFile is a file with CA.
func (s *Security) Access(caFile string) *serve.Access {
	if s.mechanisms == nil {
		if s.authority == nil {
			return nil
		}
		return &serve.Access{Protocol: "SSL", CAFile: caFile}
	}
	a := &serve.Access{
		Protocol: "SASL_PLAINTEXT", Mechanism: s.mechanisms[0], User: s.names[0], Passwords: s.passwords,
	}
	if s.authority != nil {
		a.Protocol, a.CAFile = "SASL_SSL", caFile
	}
	return a
}
