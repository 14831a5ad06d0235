package main

import (
	"cmp"
	"os"
	"strings"
)

const shortLivedJVM = "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC"

// scriptJVM is the options of kafka-run-class.sh.
const scriptJVM = " -server -XX:+UseG1GC -XX:MaxGCPauseMillis=20 " +
	"-XX:InitiatingHeapOccupancyPercent=35 -XX:+ExplicitGCInvokesConcurrent -XX:MaxInlineLevel=15"

// toolJVM is the options of the perf-test scripts, and has numbers printed with a decimal point.
const toolJVM = "-Xmx512M -Duser.language=en -Duser.country=US " +
	"-Dorg.slf4j.simpleLogger.defaultLogLevel=warn" + scriptJVM

// brokerJVM is the options of kafka-server-start.sh.
func brokerJVM() string { return cmp.Or(os.Getenv("KAFKA_HEAP_OPTS"), "-Xmx1G -Xms1G") + scriptJVM }

// kafkaVersion is the version of the jars in lib, or empty if Kafka's are not there.
func kafkaVersion(lib string) string {
	jars, _ := os.ReadDir(lib)
	for _, jar := range jars {
		if version, ok := strings.CutPrefix(jar.Name(), "kafka-server-common-"); ok {
			return strings.TrimSuffix(version, ".jar")
		}
	}
	return ""
}
