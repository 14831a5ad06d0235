package main

import (
	"cmp"
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

const shortLivedJVM = "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC"

// brokerJVM is the options of kafka-server-start.sh.
func brokerJVM() string {
	return cmp.Or(os.Getenv("KAFKA_HEAP_OPTS"), "-Xmx1G -Xms1G") + " -server -XX:+UseG1GC " +
		"-XX:MaxGCPauseMillis=20 -XX:InitiatingHeapOccupancyPercent=35 " +
		"-XX:+ExplicitGCInvokesConcurrent -XX:MaxInlineLevel=15"
}

// java runs a class of the jars in lib.
func java(ctx context.Context, lib, options, class string, args ...string) *exec.Cmd {
	classes := []string{"-cp", filepath.Join(lib, "*"), class}
	return command(ctx, "java", slices.Concat(strings.Fields(options), classes, args)...)
}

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
