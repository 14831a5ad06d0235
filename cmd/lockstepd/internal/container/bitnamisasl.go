package container

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/cmd/lockstepd/internal/javaopts"
	"github.com/lockstep/lockstep/core/auth"
	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/internal/format/jaas"
)

const (
	clientUsers     = "KAFKA_CLIENT_USERS"
	clientPasswords = "KAFKA_CLIENT_PASSWORDS"
)

type user struct{ name, password string }

// nodeUser is the user with which a node authenticates to other nodes.
type nodeUser struct {
	user
	variable  string // of the password
	mechanism string
}

// addBitnamiSASL adds the JAAS configuration that bitnami's user variables stand for, and returns
// the SCRAM users as arguments of --add-scram. Unlike in bitnami's image, no password has a default.
func (l *loader) addBitnamiSASL(java javaopts.Properties) (scram []string) {
	listeners := l.listenersWith(config.SecurityProtocol.SASL)
	if len(listeners) == 0 {
		if cmp.Or(l.Variables[clientUsers], l.Variables[clientPasswords]) != "" {
			l.warnf("%s has no effect: no listener uses SASL, so clients need no password", clientUsers)
		}
		return nil
	}
	_, hasFile := java[javaopts.JAASFile]
	clients := l.clients()
	for _, listener := range listeners {
		users, own := clients, l.nodeUser(listener)
		mechanismsKey := listenerPrefix(listener) + "sasl.enabled.mechanisms"
		if slices.Contains(l.controllerListeners(), listener) {
			users = nil
			if l.isBitnami && own.mechanism != "" {
				l.setDefault(mechanismsKey, own.mechanism)
			}
		}
		for _, m := range config.SplitList(cmp.Or(l.value(mechanismsKey), l.value("sasl.enabled.mechanisms"))) {
			key := listenerPrefix(listener) + strings.ToLower(m) + ".sasl.jaas.config"
			if !hasFile && !l.isSet(key) && !l.isSet(listenerPrefix(listener)+"sasl.jaas.config") && !l.isSet("sasl.jaas.config") {
				l.addLoginModule(key, m, users, own)
			} else if m == auth.Plain && len(users) > 0 {
				l.warnf("%s has no effect on PLAIN of listener %s, which has a JAAS configuration", clientUsers, listener)
			}
			scram = append(scram, scramUsers(m, users, own)...)
		}
	}
	slices.Sort(scram)
	return slices.Compact(scram)
}

func (l *loader) clients() (users []user) {
	split := func(name, older string) []string {
		isSeparator := func(c rune) bool { return c == ',' || c == ';' || c <= ' ' }
		return strings.FieldsFunc(cmp.Or(l.Variables[older], l.Variables[name]), isSeparator)
	}
	names, passwords := split(clientUsers, "KAFKA_BROKER_USER"), split(clientPasswords, "KAFKA_BROKER_PASSWORD")
	if len(names) == 0 && len(passwords) > 0 {
		names = []string{"user"}
	}
	if len(names) != len(passwords) {
		l.failIfBitnamif("%s has %d users, but %s has %d passwords; commas, semicolons and "+
			"blanks separate them", clientUsers, len(names), clientPasswords, len(passwords))
		return nil
	}
	for i := range names {
		users = append(users, user{names[i], passwords[i]})
	}
	return users
}

// nodeUser returns the zero value for a listener that only clients use.
func (l *loader) nodeUser(listener string) nodeUser {
	read := func(prefix, name, mechanismKey string) nodeUser {
		u := user{cmp.Or(l.Variables[prefix+"USER"], name), l.Variables[prefix+"PASSWORD"]}
		return nodeUser{u, prefix + "PASSWORD", l.value(mechanismKey)}
	}
	switch {
	case slices.Contains(l.controllerListeners(), listener):
		return read("KAFKA_CONTROLLER_", "controller_user", "sasl.mechanism.controller.protocol")
	case listener == l.interBrokerListener():
		return read("KAFKA_INTER_BROKER_", "user", "sasl.mechanism.inter.broker.protocol")
	}
	return nodeUser{}
}

func (l *loader) addLoginModule(key, mechanism string, users []user, own nodeUser) {
	m := jaas.Module{Class: jaas.Scram, Options: map[string]string{}}
	if mechanism == auth.OAuthBearer {
		return
	}
	if own.password != "" {
		m.Options["username"], m.Options["password"] = own.name, own.password
		users = append(slices.Clone(users), own.user)
	} else if l.isBitnami && own.mechanism == mechanism {
		l.failf("%s is not set, and Lockstep has no default password", own.variable)
		return
	}
	if mechanism == auth.Plain {
		m.Class = jaas.Plain
		for _, u := range users {
			if other, ok := m.Options["user_"+u.name]; ok && other != u.password {
				l.failf("the user variables give user %q two different passwords", u.name)
			}
			m.Options["user_"+u.name] = u.password
		}
		if len(users) == 0 && l.isBitnami && errors.Join(l.errs...) == nil {
			l.failf("%s and %s are not set, and Lockstep has no default password", clientUsers, clientPasswords)
		}
	}
	if len(m.Options) > 0 {
		l.set(key, jaas.Format(m), "the user variables")
	}
}

func scramUsers(mechanism string, users []user, own nodeUser) (arguments []string) {
	if mechanism != auth.ScramSHA256 && mechanism != auth.ScramSHA512 {
		return nil
	}
	if own.mechanism == mechanism && own.password != "" {
		users = append(slices.Clone(users), own.user)
	}
	for _, u := range users {
		arguments = append(arguments, fmt.Sprintf(`%s=[name="%s",password="%s"]`, mechanism, u.name, u.password))
	}
	return arguments
}
