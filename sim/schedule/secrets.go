package schedule

import (
	"bytes"
	"encoding/binary"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/wire"
	"github.com/lockstep/lockstep/internal/base/safetext"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Users attach schedules to bug reports and share them as links, so a schedule holds no secret. A
// simulated cluster uses none of the user's: it has no TLS, and the passwords of live clients are
// checked outside of it. Secrets are replaced before the run sees them, so the run and its replay
// agree.

// LivePassword is the password of every user in LiveOptions.Users. It is a placeholder.
const LivePassword = "(hidden)"

// PlainMessage is the message of SASL/PLAIN that authenticates one of LiveOptions.Users.
func PlainMessage(user string) []byte { return []byte("\x00" + user + "\x00" + LivePassword) }

// withoutSecret replaces the value of a property, "key=value", that is a secret.
func withoutSecret(property string) string {
	key, value, ok := strings.Cut(property, "=")
	if !ok {
		return config.Quotable(property)
	}
	return key + "=" + shownValue(key, value)
}

func shownValue(key, value string) string {
	switch {
	case value == "":
		return ""
	case strings.HasSuffix(strings.TrimSpace(key), "sasl.jaas.config"):
		return "org.apache.kafka.common.security.plain.PlainLoginModule required;"
	case config.IsSecret(key):
		return safetext.Hidden
	}
	return safetext.HideURLSecrets(value)
}

// HideSecrets replaces the passwords and credentials in a request. It does not write to the frame.
func (in *Input) HideSecrets() {
	if len(in.Frame) < 2 || !slices.Contains(mayHaveSecrets, kmsg.Key(binary.BigEndian.Uint16(in.Frame))) {
		return
	}
	decoded, _ := wire.DecodeRequest(in.Frame) // the broker rejects a malformed request
	if req, ok := decoded.(*wire.Request); ok && hideSecrets(req.Body) {
		in.Frame = wire.AppendRequest(nil, req.Body, req.CorrelationID, string(req.ClientID))
	}
}

var mayHaveSecrets = []kmsg.Key{
	kmsg.SASLAuthenticate, kmsg.AlterUserSCRAMCredentials,
	kmsg.AlterConfigs, kmsg.IncrementalAlterConfigs,
}

// hideSecrets reports whether it has changed the request.
func hideSecrets(body kmsg.Request) (changed bool) {
	hideBytes := func(secret *[]byte) {
		*secret, changed = bytes.Repeat([]byte{'*'}, len(*secret)), true
	}
	hideConfig := func(name string, value *string) {
		if value == nil {
			return
		}
		if hidden := shownValue(name, *value); hidden != *value {
			*value, changed = hidden, true
		}
	}
	switch req := body.(type) {
	case *kmsg.SASLAuthenticateRequest:
		if !bytes.HasSuffix(req.SASLAuthBytes, []byte("\x00"+LivePassword)) {
			hideBytes(&req.SASLAuthBytes)
		}
	case *kmsg.AlterUserSCRAMCredentialsRequest:
		for i := range req.Upsertions {
			hideBytes(&req.Upsertions[i].SaltedPassword)
		}
	case *kmsg.AlterConfigsRequest:
		for _, r := range req.Resources {
			for _, c := range r.Configs {
				hideConfig(c.Name, c.Value)
			}
		}
	case *kmsg.IncrementalAlterConfigsRequest:
		for _, r := range req.Resources {
			for _, c := range r.Configs {
				hideConfig(c.Name, c.Value)
			}
		}
	}
	return changed
}
