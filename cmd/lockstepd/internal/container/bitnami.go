package container

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/cmd/lockstepd/internal/javaopts"
	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/internal/base/textfile"
)

const (
	bitnamiVolume = "/bitnami"
	// bitnami's image copies bitnamiMounted into bitnamiConfig. People mount files in both.
	bitnamiMounted = "/bitnami/kafka/config"
	bitnamiConfig  = "/opt/bitnami/kafka/config"
	bitnamiData    = "/bitnami/kafka/data"
)

// bitnamiVariables are no keys. NAME_FILE names a file that holds the value of NAME.
var bitnamiVariables = []string{
	"KAFKA_CLIENT_USERS", "KAFKA_CLIENT_PASSWORDS", "KAFKA_BROKER_USER", "KAFKA_BROKER_PASSWORD",
	"KAFKA_INTER_BROKER_USER", "KAFKA_INTER_BROKER_PASSWORD",
	"KAFKA_CONTROLLER_USER", "KAFKA_CONTROLLER_PASSWORD",
	"KAFKA_CERTIFICATE_PASSWORD", "KAFKA_TLS_TYPE", "KAFKA_TLS_TRUSTSTORE_FILE", "KAFKA_TLS_CLIENT_AUTH",
	"KAFKA_MOUNTED_CONF_DIR", "KAFKA_INITIAL_CONTROLLERS", "KAFKA_SKIP_KRAFT_STORAGE_INIT",
	"KAFKA_ENABLE_KRAFT", "KAFKA_CLIENT_LISTENER_NAME", "KAFKA_CLIENT_SASL_MECHANISM",
}

// bitnamiClusterIDs count only with bitnami's defaults: apache/kafka ignores them.
var bitnamiClusterIDs = []string{"KAFKA_CLUSTER_ID", "KAFKA_KRAFT_CLUSTER_ID"}

// bitnamiAliases are older names of keys.
var bitnamiAliases = map[string]string{
	"KAFKA_LOGS_DIRS":         "log.dirs",
	"KAFKA_SEGMENT_BYTES":     "log.segment.bytes",
	"KAFKA_MAX_MESSAGE_BYTES": "message.max.bytes",
}

// detectBitnami decides whether bitnami's defaults apply, and reads its NAME_FILE variables. A
// leftover KAFKA_CFG_ variable in a container of apache/kafka must not move the log directory.
func (l *loader) detectBitnami() {
	isGiven := func(name string) bool { return l.Variables[bitnamiPrefix+name] != "" }
	l.isBitnami = isGiven("PROCESS_ROLES") && l.Variables["KAFKA_PROCESS_ROLES"] == "" ||
		isGiven("LISTENERS") && l.Variables["KAFKA_LISTENERS"] == ""
	others := []string{"KAFKA_OPTS", "JAVA_TOOL_OPTIONS", bitnamiPrefix + "SASL_ENABLED_MECHANISMS"}
	for _, name := range slices.Concat(bitnamiVariables, bitnamiClusterIDs, others) {
		file := l.Variables[name+"_FILE"]
		delete(l.Variables, name+"_FILE")
		if file == "" {
			continue
		}
		text, err := textfile.Read(file)
		if err != nil {
			report := l.failf
			if strings.Contains(name, "_USER") || strings.Contains(name, "_PASSWORD") {
				report = l.failIfBitnamif
			}
			report("%s_FILE must name a file that holds the value: %v", name, cause(err))
		}
		l.Variables[name] = strings.TrimRight(text, "\r\n")
	}
}

// failIfBitnamif reports a wrong variable of bitnami's that restricts nothing. It is a warning in a
// container of apache/kafka, which would start with it.
func (l *loader) failIfBitnamif(format string, args ...any) {
	if l.isBitnami {
		l.failf(format, args...)
	} else {
		l.warnf(format, args...)
	}
}

func (l *loader) isBitnamisOwn(name string) bool {
	_, isClientAuth := clientAuthListener(name)
	return slices.Contains(bitnamiVariables, name) || isClientAuth ||
		l.isBitnami && slices.Contains(bitnamiClusterIDs, name)
}

// bitnamiFile returns the path of a file of bitnami's configuration directory.
func (l *loader) bitnamiFile(name string) string {
	mounted := filepath.Join(cmp.Or(l.Variables["KAFKA_MOUNTED_CONF_DIR"], l.path(bitnamiMounted)), name)
	if direct := l.path(bitnamiConfig, name); !exists(mounted) && exists(direct) {
		return direct
	}
	return mounted
}

// relocate finds a file that bitnami's image would have copied into bitnamiConfig.
func (l *loader) relocate(file string) string {
	if name, ok := strings.CutPrefix(file, bitnamiConfig+"/"); ok {
		return l.bitnamiFile(name)
	}
	return file
}

func (l *loader) addBitnamiDefaults() {
	for _, key := range []string{"node.id", "controller.quorum.voters"} {
		name := apachePrefix + strings.ToUpper(strings.ReplaceAll(key, ".", "_"))
		if l.Variables[name+"_COMMAND"] != "" && !l.isSet(key) {
			l.failf("%s_COMMAND: Lockstep runs no commands from variables; set %s", name, name)
		}
	}
	l.setDefault("sasl.enabled.mechanisms", "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512")
}

// javaProperties names the JAAS file that bitnami's image finds without an option.
func (l *loader) javaProperties() javaopts.Properties {
	java := javaopts.Read(func(name string) string { return l.Variables[name] })
	if named, ok := java[javaopts.JAASFile]; ok {
		named.Value = l.relocate(named.Value)
		java[javaopts.JAASFile] = named
	} else if file := l.bitnamiFile("kafka_jaas.conf"); exists(file) {
		java[javaopts.JAASFile] = javaopts.Property{Value: file, Variable: imageOrigin}
	}
	return java
}

// checkPlaintext enforces ALLOW_PLAINTEXT_LISTENER=no.
func (l *loader) checkPlaintext(cfg *config.Config) error {
	const name = "ALLOW_PLAINTEXT_LISTENER"
	if value := l.Variables[name]; value == "" || isYes(value) {
		return nil
	}
	for _, listener := range cfg.Listeners {
		if cfg.Protocol(listener.Name) == config.Plaintext && !cfg.IsControllerListener(listener.Name) {
			return fmt.Errorf("%s=%q, but listener %s uses PLAINTEXT", name, l.Variables[name], listener.Name)
		}
	}
	return nil
}

func isYes(value string) bool {
	return slices.Contains([]string{"yes", "true", "1"}, strings.ToLower(strings.Trim(value, ` "'`)))
}

// bitnamiFormatArgs returns the first voters and the first SCRAM users of a controller.
func (l *loader) bitnamiFormatArgs(cfg *config.Config, scram []string) (args []string) {
	if !cfg.Controller || isYes(l.Variables["KAFKA_SKIP_KRAFT_STORAGE_INIT"]) {
		return nil
	}
	for _, user := range scram {
		args = append(args, "--add-scram", user)
	}
	switch initial := l.Variables["KAFKA_INITIAL_CONTROLLERS"]; {
	case cfg.IsSet("controller.quorum.voters") || l.Variables["STORAGE_FORMAT_ARGS"] != "":
	case initial != "":
		args = append(args, "--initial-controllers", initial)
	case len(args) > 0 && cfg.HasStaticVoters(): // the node knows no other controller
		args = append(args, "--standalone")
	}
	return args
}
