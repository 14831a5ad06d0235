package audit

import (
	"slices"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/env"
	"github.com/lockstep/lockstep/internal/base/safetext"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// AltersLoggers reports whether a request changes log levels, which may be the audit log's own.
func AltersLoggers(req kmsg.Request) bool {
	q, ok := req.(*kmsg.IncrementalAlterConfigsRequest)
	return ok && slices.ContainsFunc(q.Resources, func(r kmsg.IncrementalAlterConfigsRequestResource) bool {
		return r.ResourceType == kmsg.ConfigResourceTypeBrokerLogger
	})
}

// replacedConfigs relies on the order of the response, which is that of the request.
func (d describer) replacedConfigs(q *kmsg.AlterConfigsRequest, resp *kmsg.AlterConfigsResponse) {
	for i, r := range resp.Resources[:min(len(resp.Resources), len(q.Resources))] {
		var settings []phrase
		for _, c := range q.Resources[i].Configs {
			settings = append(settings, d.setting(r.ResourceType, c.Name, c.Value, r.ErrorCode))
		}
		settings = append(settings, words("delete all other configs"))
		d.add(r.ErrorCode, words("%s %s", r.ResourceType, r.ResourceName), settings...)
	}
}

func (d describer) alteredConfigs(
	q *kmsg.IncrementalAlterConfigsRequest, resp *kmsg.IncrementalAlterConfigsResponse,
) {
	for i, r := range resp.Resources[:min(len(resp.Resources), len(q.Resources))] {
		var settings []phrase
		for _, c := range q.Resources[i].Configs {
			setting := d.setting(r.ResourceType, c.Name, c.Value, r.ErrorCode)
			settings = append(settings, words("%s %s", c.Op, setting))
		}
		d.visit(item{
			outcome: outcomeOf(d.Change, r.ErrorCode),
			what:    words("%s %s", r.ResourceType, r.ResourceName), details: settings,
			isLocal: r.ResourceType == kmsg.ConfigResourceTypeBrokerLogger,
		})
	}
}

// setting also hides a secret that a typing error has made a part of the name.
func (d describer) setting(
	kind kmsg.ConfigResourceType, name string, value *string, code int16,
) phrase {
	shown := word(config.Quotable(name))
	switch {
	case value == nil:
		return words("%s", shown)
	case !isPublic(kind, name, *value):
		return words("%s="+safetext.Hidden, shown)
	case outcomeOf(d.Change, code).kind == failed || d.IsUnprivileged && code != 0:
		return words("%s=%s", shown, safetext.HideURLSecrets(*value))
	}
	return words("%s=%s", shown, storedValue(safetext.HideURLSecrets(*value)))
}

// isPublic reports whether a value is known to be no secret.
func isPublic(kind kmsg.ConfigResourceType, name, value string) bool {
	var key *config.Key
	switch kind {
	case kmsg.ConfigResourceTypeBrokerLogger:
		return slices.Contains(env.LogLevels, value)
	case kmsg.ConfigResourceTypeTopic:
		key = config.FindTopic(name)
	case kmsg.ConfigResourceTypeBroker:
		key = config.DescribedBroker(name)
	case kmsg.ConfigResourceTypeGroupConfig:
		key = config.FindGroup(name)
	}
	return key != nil && !key.Sensitive()
}
