package cluster

import (
	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/sim/schedule"
)

// loginPort is where brokers serve clients that log in with a password or a delegation token.
const loginPort = 9095

// Owners are the users who have delegation tokens, and Password is that of all of them.
var Owners = []string{"alice", "bob"}

const Password = "secret"

// Auditor is the user of all clients whose host is an address in 10.0.0.0/8. It has only the
// permissions that ACLs give it.
const Auditor = "auditor"

const auditorRule = "RULE:^CN=10[.].*$/" + Auditor + "/,"

// The times of delegation tokens are short, so that a run sees tokens end.
func tokenProperties() (props []config.Property) {
	users := ""
	for _, name := range Owners {
		users += " user_" + name + `="` + Password + `"`
	}
	return schedule.Properties([][2]string{
		{"delegation.token.secret.key", "s3cret"},
		{"delegation.token.max.lifetime.ms", "6000"},
		{"delegation.token.expiry.time.ms", "2500"},
		{"delegation.token.expiry.check.interval.ms", "1500"},
		{"listener.name.login.sasl.enabled.mechanisms", "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512,OAUTHBEARER"},
		{"sasl.oauthbearer.jwks.endpoint.url", "file:keys.json"}, // oauthVerifier never opens it
		{"sasl.oauthbearer.expected.issuer", OAuthIssuer},
		{"sasl.oauthbearer.expected.audience", OAuthAudience},
		{"listener.name.login.plain.sasl.jaas.config", "PlainLoginModule required" + users + ";"},
	})
}
