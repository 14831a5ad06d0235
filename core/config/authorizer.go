package config

import (
	"fmt"

	"github.com/lockstep/lockstep/core/auth"
)

// standardAuthorizer is the only authorizer that there is.
const standardAuthorizer = "org.apache.kafka.metadata.authorizer.StandardAuthorizer"

// Authorizer says which principals may do what.
type Authorizer struct {
	SuperUsers     []auth.Principal // may do everything
	OpenWithoutACL bool             // every principal may use a resource without an ACL
	EarlyListeners []string         // serve before this node knows the ACLs
}

func (c *Config) deriveAuthorizer() error {
	switch class := c.text("authorizer.class.name"); class {
	case "":
		return nil
	case standardAuthorizer:
	default:
		return fmt.Errorf("authorizer.class.name: %s is not supported; use %s", class, standardAuthorizer)
	}
	users, err := auth.ParseSuperUsers(c.text("super.users"))
	if err != nil {
		return fmt.Errorf("super.users: %w", err)
	}
	c.Authorizer = &Authorizer{users, c.boolean("allow.everyone.if.no.acl.found"), c.list("early.start.listeners")}
	for _, name := range c.Authorizer.EarlyListeners {
		if !c.hasListener(name) && !c.IsControllerListener(name) {
			return fmt.Errorf("early.start.listeners: there is no listener %s", name)
		}
	}
	return nil
}

func (c *Config) hasListener(name string) bool {
	for _, l := range c.Listeners {
		if l.Name == name {
			return true
		}
	}
	return false
}

// warnAuthorizer tells of controllers that would not let each other vote. ACLs cannot help them: they learn those by the votes.
func (c *Config) warnAuthorizer() []string {
	if c.Authorizer == nil || len(c.Authorizer.SuperUsers) > 0 || !c.Controller || len(c.Voters) < 2 {
		return nil
	}
	return []string{"super.users is empty, so the controllers would deny each other's requests " +
		"and the cluster would not form: list the principals of brokers and controllers"}
}
