package container

import (
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/core/config"
)

const (
	apachePrefix       = "KAFKA_"
	bitnamiPrefix      = "KAFKA_CFG_"
	advertisedVariable = "KAFKA_ADVERTISED_LISTENERS"
)

// notKeys are variables for Java, for its logs, and for tools.
var notKeys = []string{
	"KAFKA_VERSION", "KAFKA_HEAP_OPTS", "KAFKA_LOG4J_OPTS", "KAFKA_OPTS", "KAFKA_JMX_OPTS",
	"KAFKA_JMX_PORT", "KAFKA_JMX_HOSTNAME", "KAFKA_JVM_PERFORMANCE_OPTS", "KAFKA_GC_LOG_OPTS",
	"KAFKA_LOG4J_ROOT_LOGLEVEL", "KAFKA_LOG4J_LOGGERS", "KAFKA_TOOLS_LOG4J_LOGLEVEL",
	"KAFKA_SECURITY_PROTOCOL",
}

var (
	linkName  = regexp.MustCompile(`_SERVICE_(HOST|PORT(_.+)?)$|_PORT_\d+_(TCP|UDP|SCTP)(_[A-Z]+)?$`)
	linkValue = regexp.MustCompile(`^(tcp|udp|sctp)://`)
)

// isServiceLink reports whether Kubernetes has set a variable for a Service, such as kafka-ssl.
func isServiceLink(name, value string) bool {
	return linkName.MatchString(name) || strings.HasSuffix(name, "_PORT") && linkValue.MatchString(value)
}

// readVariables adds the keys that variables set: bitnami's first, so that KAFKA_X overrides
// KAFKA_CFG_X, as it does in both images.
func (l *loader) readVariables() {
	first := len(l.props)
	names := slices.Sorted(maps.Keys(l.Variables))
	for _, name := range names {
		if key, ok := strings.CutPrefix(name, bitnamiPrefix); ok {
			l.set(keyOf(key), propertyValue(l.Variables[name]), name)
		}
	}
	for _, name := range names {
		key, ok := strings.CutPrefix(name, apachePrefix)
		value := l.Variables[name]
		switch {
		case !ok || strings.HasPrefix(name, bitnamiPrefix) || l.isReadElsewhere(name):
		case value == "" && (name == advertisedVariable || name == "KAFKA_LISTENERS"):
		case l.isBitnami && bitnamiAliases[name] != "":
			l.set(bitnamiAliases[name], propertyValue(value), name)
		default:
			l.set(keyOf(key), propertyValue(value), name)
		}
	}
	l.readBitnamiClientAuth(names)
	listeners, hasRoles := l.listenerNames(), l.value("process.roles") != ""
	variables := slices.Clone(l.props[first:])
	l.props = l.props[:first]
	for _, p := range variables {
		p.Key = respell(p.Key, listeners)
		if why := l.whyIgnored(p, hasRoles); why != "" {
			l.warnf("%s has no effect: %s", p.Origin, why)
			l.ignored = append(l.ignored, p)
			continue
		}
		l.checkConflict(l.props[first:], p)
		l.props = append(l.props, p)
	}
}

func (l *loader) isReadElsewhere(name string) bool {
	isSecret := func(s secretFile) bool { return s.variable == name }
	return slices.Contains(notKeys, name) || slices.ContainsFunc(secretFiles, isSecret) ||
		l.isBitnamisOwn(name)
}

// keyOf turns NODE_ID into node.id. Two underscores are an underscore, and three are a dash.
func keyOf(name string) string {
	return strings.NewReplacer("___", "-", "__", "_", "_", ".").Replace(strings.ToLower(name))
}

// propertyValue applies the escapes and line continuations of a properties file, because both
// images write their variables into such a file. Other line ends stay in the value.
func propertyValue(value string) string {
	if !strings.Contains(value, `\`) {
		return value
	}
	escaped := strings.NewReplacer(`\\`, `\\`, "\\\r\n", "\\\n", "\\\n", "\\\n", "\n", `\n`, "\r", `\r`)
	props, _ := config.ParseProperties("", "key="+escaped.Replace(value)) // one line, with a key
	return props[0].Value
}

// respell restores the underscores and dashes in the listener and the mechanism of a key. People
// write SASL_SSL and SCRAM_SHA_256 in a variable's name, which keyOf turns into dots.
func respell(key string, listeners []string) string {
	dots := strings.NewReplacer("_", ".", "-", ".")
	for _, listener := range listeners {
		for _, mechanism := range []string{"", "plain.", "scram-sha-256.", "scram-sha-512.", "oauthbearer."} {
			prefix := listenerPrefix(listener) + mechanism
			rest, ok := strings.CutPrefix(dots.Replace(key), dots.Replace(prefix))
			if ok && config.IsKnown(rest) {
				return prefix + rest
			}
		}
	}
	return key
}

// whyIgnored returns the reason if a variable is no setting of a broker. In a file such a key is an
// error, but containers inherit variables, and apache/kafka starts with them.
func (l *loader) whyIgnored(p config.Property, hasRoles bool) string {
	brokers, topics := config.FindBroker(p.Key), config.FindTopic(p.Key)
	switch {
	case brokers != nil:
		isStray := !l.isBitnami && strings.HasPrefix(p.Origin, bitnamiPrefix) && !controlsAccess(p.Key)
		if isStray && brokers.Check(p.Value) != nil {
			return "its value is not valid for " + p.Key
		}
	case strings.HasPrefix(p.Key, "config.providers."):
	case config.IsZooKeeperKey(p.Key):
		// A ZooKeeper broker must not start as a new KRaft cluster.
		if hasRoles || p.Key != "zookeeper.connect" || p.Value == "" {
			return "Lockstep does not use ZooKeeper"
		}
	case topics != nil && len(topics.Synonyms) > 0:
		return p.Key + " is a topic's key; the broker's key is " + topics.Synonyms[0].Name
	case topics != nil:
		return p.Key + " is a topic's key"
	case config.Meant(p.Key) != "":
		return "there is no such key; did you mean " + config.Meant(p.Key) + "?"
	}
	return ""
}

// checkConflict reports a variable that gives a key another value than an earlier one did.
func (l *loader) checkConflict(earlier []config.Property, p config.Property) {
	for _, other := range earlier {
		switch {
		case other.Key != p.Key || strings.TrimSpace(other.Value) == strings.TrimSpace(p.Value):
		case controlsAccess(p.Key):
			l.failf("%s and %s give %s different values; remove one", other.Origin, p.Origin, p.Key)
		default:
			l.warnf("%s has no effect: %s overrides it", other.Origin, p.Origin)
		}
	}
}

var accessWords = []string{
	"ssl", "sasl", "security", "authorizer", "acl", "super", "principal", "policy", "reauth", "token",
}

func controlsAccess(key string) bool {
	isAccess := func(word string) bool { return slices.Contains(accessWords, word) }
	return slices.ContainsFunc(strings.Split(key, "."), isAccess) && key != "log.cleanup.policy" &&
		!strings.HasPrefix(key, "group.")
}
