package container

import (
	"fmt"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/core/env"
)

// LogSettings returns the format and the level of the log: JSON, which log collectors parse, unless
// LOG_FORMAT=text. Other programs use these variables too, so an unknown value is only a warning.
func LogSettings(variables map[string]string) (format string, levels, warnings []string) {
	format = strings.ToLower(strings.TrimSpace(variables["LOG_FORMAT"]))
	if format != "text" && format != "json" {
		if format != "" {
			warnings = append(warnings, fmt.Sprintf("LOG_FORMAT=%q has no effect: use text or json", format))
		}
		format = "json"
	}
	const name = "KAFKA_LOG4J_ROOT_LOGLEVEL"
	switch level := strings.ToUpper(strings.TrimSpace(variables[name])); {
	case level == "":
	case level == "OFF":
		levels = []string{"FATAL"}
	case level == "ALL":
		levels = []string{"TRACE"}
	case slices.Contains(env.LogLevels, level):
		levels = []string{level}
	default:
		warnings = append(warnings, fmt.Sprintf("%s=%q has no effect: use one of %s",
			name, level, strings.Join(env.LogLevels, ", ")))
	}
	return format, levels, warnings
}
