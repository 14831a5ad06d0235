package container

import (
	"cmp"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/core/config"
)

// The functions of this file look at listeners before the configuration is complete enough to parse.

func listenerPrefix(listener string) string {
	return "listener.name." + strings.ToLower(listener) + "."
}

// namesIn returns the upper-case names in a list of NAME, NAME:PROTOCOL or NAME://host:port.
func namesIn(list string) (names []string) {
	for _, item := range config.SplitList(list) {
		name, _, _ := strings.Cut(item, ":")
		names = append(names, strings.ToUpper(strings.TrimSpace(name)))
	}
	return names
}

// listenerNames returns the listeners of this node, and the controllers' listener.
func (l *loader) listenerNames() []string {
	own := namesIn(cmp.Or(l.value("listeners"), l.value("advertised.listeners")))
	return slices.Compact(slices.Sorted(slices.Values(append(own, l.controllerListeners()...))))
}

func (l *loader) controllerListeners() []string {
	return namesIn(cmp.Or(l.value("controller.listener.names"), "CONTROLLER"))
}

func (l *loader) protocol(listener string) config.SecurityProtocol {
	for _, item := range config.SplitList(strings.ToUpper(l.value("listener.security.protocol.map"))) {
		if name, protocol, _ := strings.Cut(item, ":"); strings.TrimSpace(name) == listener {
			return config.SecurityProtocol(strings.TrimSpace(protocol))
		}
	}
	return config.SecurityProtocol(listener)
}

// listenersWith returns the listeners whose protocol has a property.
func (l *loader) listenersWith(has func(config.SecurityProtocol) bool) []string {
	return slices.DeleteFunc(l.listenerNames(), func(name string) bool { return !has(l.protocol(name)) })
}

// interBrokerListener follows the order of config.Parse.
func (l *loader) interBrokerListener() string {
	name := cmp.Or(l.value("inter.broker.listener.name"), l.value("security.inter.broker.protocol"))
	if name != "" {
		return strings.ToUpper(name)
	}
	for _, name := range namesIn(cmp.Or(l.value("advertised.listeners"), l.value("listeners"))) {
		if !slices.Contains(l.controllerListeners(), name) {
			return name
		}
	}
	return ""
}
