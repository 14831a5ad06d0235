package main

import (
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/storage"
	"github.com/lockstep/lockstep/internal/daemon"
	"github.com/lockstep/lockstep/internal/textfile"
)

// A container is configured as Apache Kafka's image is: by a file that is mounted, and by variables.
const (
	mountedFile    = "/mnt/shared/config/server.properties"
	secretsDir     = "/etc/kafka/secrets"
	defaultCluster = "5L6g3nShT-eMCtK--X86sw" // that image's, where CLUSTER_ID is not set
	variablePrefix = "KAFKA_"

	advertisedVariable = "KAFKA_ADVERTISED_LISTENERS"
)

// containerDefaults are the settings of a node that is alone.
const containerDefaults = `
process.roles=broker,controller
node.id=1
controller.quorum.voters=1@localhost:9093
listeners=PLAINTEXT://:9092,CONTROLLER://:9093
advertised.listeners=PLAINTEXT://localhost:9092
log.dirs=/tmp/kraft-combined-logs
offsets.topic.replication.factor=1
transaction.state.log.replication.factor=1
transaction.state.log.min.isr=1
group.initial.rebalance.delay.ms=0
`

// notSettings are variables that are for Java, its logs, or for what secretSettings reads.
var notSettings = []string{
	"KAFKA_VERSION", "KAFKA_HEAP_OPTS", "KAFKA_LOG4J_OPTS", "KAFKA_OPTS", "KAFKA_JMX_OPTS", "KAFKA_JMX_PORT", "KAFKA_JMX_HOSTNAME", "KAFKA_JVM_PERFORMANCE_OPTS",
	"KAFKA_GC_LOG_OPTS", "KAFKA_LOG4J_ROOT_LOGLEVEL", "KAFKA_LOG4J_LOGGERS", "KAFKA_TOOLS_LOG4J_LOGLEVEL", "KAFKA_SECURITY_PROTOCOL",
	"KAFKA_SSL_KEYSTORE_FILENAME", "KAFKA_SSL_KEYSTORE_CREDENTIALS", "KAFKA_SSL_KEY_CREDENTIALS", "KAFKA_SSL_TRUSTSTORE_FILENAME", "KAFKA_SSL_TRUSTSTORE_CREDENTIALS",
}

// runContainer is "lockstepd container": a node as containers of Apache Kafka's image are told to run one. Arguments are variables that
// go before those of the environment.
func runContainer(args []string, _, stderr io.Writer) int {
	variables := map[string]string{}
	for _, v := range append(os.Environ(), args...) {
		name, value, ok := strings.Cut(v, "=")
		if !ok {
			return usageError(stderr, fmt.Errorf("container: %q is not of the form NAME=VALUE", v))
		}
		variables[name] = value
	}
	logOptions, err := containerLog(variables)
	if err != nil {
		return usageError(stderr, err)
	}
	log := daemon.NewLogger(stderr, logOptions)
	defer log.Flush()
	read := func() ([]*config.Config, error) {
		cfg, warnings, err := containerConfig(variables)
		for _, w := range warnings {
			log.Warn("warning: " + w)
		}
		return []*config.Config{cfg}, err
	}
	configs, err := read()
	if err != nil {
		log.Fatal(err)
		return exitUsage
	}
	cluster := variables["CLUSTER_ID"]
	if cluster == "" {
		cluster = defaultCluster
	}
	if err := prepareDirectories(configs[0], cluster, variables["STORAGE_FORMAT_ARGS"], stderr); err != nil {
		log.Fatal(err)
		return exitFailed
	}
	if err := recoverContainer(configs[0], variables[daemon.RecoverVariable], log); err != nil {
		log.Fatal(err)
		return exitFailed
	}
	return daemon.Serve(daemon.Service{Configs: configs, Reload: read, InContainer: true}, log)
}

// containerLog has the node log lines of JSON, which log collectors understand, unless
// LOG_FORMAT=text.
func containerLog(variables map[string]string) (daemon.LogOptions, error) {
	format, levels := variables["LOG_FORMAT"], []string{}
	if format == "" {
		format = "json"
	}
	if level := variables["KAFKA_LOG4J_ROOT_LOGLEVEL"]; level != "" {
		levels = append(levels, level)
	}
	return daemon.ParseLogOptions(format, levels)
}

func containerConfig(variables map[string]string) (*config.Config, []string, error) {
	props, err := containerProperties(variables)
	if err != nil {
		return nil, nil, err
	}
	return parseConfig(props)
}

// containerProperties are those of the mounted file, then those of the variables. A node that is told
// neither its roles nor its listeners is alone: then they come after the defaults.
func containerProperties(variables map[string]string) (props []config.Property, err error) {
	text, err := textfile.Read(mountedFile)
	if err == nil {
		props, err = config.ParseProperties(mountedFile, text)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	own, err := variableProperties(variables)
	if err != nil {
		return nil, err
	}
	props = append(props, own...)
	if config.HasSettings(props) && !has(props, "log.dirs") && !has(props, "log.dir") {
		props = append(props, config.Property{Key: "log.dirs", Value: "/tmp/kafka-logs", Origin: "the image"})
	}
	follows := func(p config.Property) bool { return p.Key == "listeners" && p.Origin == advertisedVariable }
	told := slices.DeleteFunc(slices.Clone(props), follows)
	if has(told, "process.roles") || has(told, "listeners") {
		return props, nil
	}
	defaults, err := config.ParseProperties("the image's defaults", containerDefaults)
	return append(defaults, told...), err
}

func has(props []config.Property, key string) bool {
	return slices.ContainsFunc(props, func(p config.Property) bool { return p.Key == key })
}

// variableProperties has KAFKA_NODE_ID as node.id: one underscore is a dot, two are one, and three are a dash.
func variableProperties(variables map[string]string) (props []config.Property, err error) {
	set := func(key, value, origin string) {
		props = append(props, config.Property{Key: key, Value: value, Origin: origin})
	}
	names := make([]string, 0, len(variables))
	for name := range variables {
		names = append(names, name)
	}
	slices.Sort(names)
	advertised := variables[advertisedVariable]
	for _, name := range names {
		key, ok := strings.CutPrefix(name, variablePrefix)
		if !ok || slices.Contains(notSettings, name) || name == advertisedVariable && advertised == "" {
			continue
		}
		key = strings.NewReplacer("___", "-", "__", "_", "_", ".").Replace(strings.ToLower(key))
		set(key, variables[name], name)
	}
	if variables["KAFKA_LISTENERS"] == "" && advertised != "" && variables["KAFKA_PROCESS_ROLES"] != "controller" {
		set("listeners", onAllAddresses(advertised), advertisedVariable)
	}
	secret, err := secretSettings(variables)
	return append(props, secret...), err
}

// onAllAddresses has listeners with the ports of advertised ones.
func onAllAddresses(advertised string) string {
	var all []string
	for _, l := range config.SplitList(advertised) {
		name, address, _ := strings.Cut(l, "://")
		all = append(all, name+"://0.0.0.0"+address[max(strings.LastIndexByte(address, ':'), 0):])
	}
	return strings.Join(all, ",")
}

// secretSettings are keys, passwords and logins in files that the variables name.
func secretSettings(variables map[string]string) (props []config.Property, err error) {
	for _, s := range [][2]string{
		{"KAFKA_SSL_KEYSTORE_FILENAME", "ssl.keystore.location"}, {"KAFKA_SSL_TRUSTSTORE_FILENAME", "ssl.truststore.location"},
		{"KAFKA_SSL_KEYSTORE_CREDENTIALS", "ssl.keystore.password"}, {"KAFKA_SSL_KEY_CREDENTIALS", "ssl.key.password"},
		{"KAFKA_SSL_TRUSTSTORE_CREDENTIALS", "ssl.truststore.password"},
	} {
		name, key := s[0], s[1]
		value := variables[name]
		if value == "" {
			continue
		}
		value = filepath.Join(secretsDir, value)
		if strings.HasSuffix(name, "_CREDENTIALS") {
			text, err := textfile.Read(value)
			if err != nil {
				return nil, fmt.Errorf("%s: %w", name, err)
			}
			value = strings.TrimSpace(text)
		}
		props = append(props, config.Property{Key: key, Value: value, Origin: name})
	}
	_, file, found := strings.Cut(variables["KAFKA_OPTS"], "-Djava.security.auth.login.config=")
	if !found {
		return props, nil
	}
	file, _, _ = strings.Cut(file, " ")
	text, err := textfile.Read(file)
	if err != nil {
		return nil, fmt.Errorf("KAFKA_OPTS: %w", err)
	}
	_, login, found := strings.Cut(text, "KafkaServer")
	login, _, closed := strings.Cut(strings.TrimLeft(login, " \t\r\n{"), "}")
	if !found || !closed {
		return nil, fmt.Errorf("KAFKA_OPTS: %s has no KafkaServer { … }", file)
	}
	return append(props, config.Property{Key: "sasl.jaas.config", Value: login, Origin: file}), nil
}

// prepareDirectories gives new log directories the cluster's id. If the configuration does not name
// the voters, or if there are arguments for kafka-storage, it formats the directories as
// kafka-storage does.
func prepareDirectories(cfg *config.Config, cluster, arguments string, stderr io.Writer) error {
	if id, err := base64.RawURLEncoding.DecodeString(cluster); err != nil || len(id) != 16 {
		return fmt.Errorf("CLUSTER_ID: %q is no id; lockstepd random-uuid makes one", cluster)
	}
	if arguments == "" && cfg.HasStaticVoters() {
		return nameCluster(cfg, cluster)
	}
	o := &formatOptions{}
	if err := o.flags(io.Discard).Parse(splitArguments(arguments)); err != nil {
		return fmt.Errorf("STORAGE_FORMAT_ARGS: %w", err)
	}
	o.clusterID, o.ignore = cluster, true
	f, err := o.formatting(cfg)
	if err == nil {
		err = o.addUsers(cfg, &f)
	}
	if err != nil {
		return fmt.Errorf("STORAGE_FORMAT_ARGS: %w", err)
	}
	if o.format(cfg, f, io.Discard, stderr) != exitOK {
		return errors.New("the log directories could not be formatted")
	}
	return nil
}

// splitArguments reads a variable that holds a command's arguments. Quotes are dropped.
func splitArguments(s string) []string {
	return strings.Fields(strings.NewReplacer("'", "", `"`, "").Replace(s))
}

// nameCluster gives new log directories the cluster's id. They stay new. Formatting them would say
// that no records were lost with what was there before, and this node cannot know that of a volume.
func nameCluster(cfg *config.Config, cluster string) error {
	all, _, err := logDirsOf(cfg)
	if err != nil {
		return err
	}
	for _, dir := range all {
		if _, err := os.Stat(filepath.Join(dir, storage.MetaPropertiesFile)); err == nil {
			continue
		}
		m := storage.MetaProperties{Version: 1, ClusterID: cluster, NodeID: cfg.NodeID, DirectoryID: randomUUID(), IsNew: cfg.Broker}
		if err := os.MkdirAll(dir, 0o755); err != nil {
			return fmt.Errorf("%w: KAFKA_LOG_DIRS has to name a volume that this user (%d) may write to", err, os.Getuid())
		}
		if err := os.WriteFile(filepath.Join(dir, storage.MetaPropertiesFile), storage.MarshalMetaProperties(m), 0o644); err != nil {
			return err
		}
	}
	return nil
}
