package harness

import (
	"cmp"
	"context"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

// SmallJVM is the options of a JVM that starts quickly and fits next to several others.
const SmallJVM = "-Xmx300m -XX:+UseSerialGC -XX:TieredStopAtLevel=1"

// Kafka is an installation of Apache Kafka.
type Kafka struct {
	Lib      string // the directory of its jars, as scripts/kafka-jars prints it
	JVM      string // options for java, separated by spaces; empty means SmallJVM
	LogLevel string // such as "warn"; empty means "info"
}

// Tool returns the Command that runs a class of the jars, or a source file that uses them.
func (k Kafka) Tool(ctx context.Context, class string, args ...string) *exec.Cmd {
	options := strings.Fields(cmp.Or(k.JVM, SmallJVM))
	if k.LogLevel != "" {
		options = append(options, "-Dorg.slf4j.simpleLogger.defaultLogLevel="+k.LogLevel)
	}
	classes := []string{"-cp", filepath.Join(k.Lib, "*"), class}
	return Command(ctx, "java", slices.Concat(options, classes, args)...)
}

func (k Kafka) storageTool(ctx context.Context, args []string) *exec.Cmd {
	k.JVM = SmallJVM // a broker's options may reserve a large heap
	return k.Tool(ctx, "kafka.tools.StorageTool", args...)
}

func (k Kafka) server(ctx context.Context, properties string) *exec.Cmd {
	return k.Tool(ctx, "kafka.Kafka", properties)
}

func (Kafka) awaitStart(ctx context.Context, n *Node) error { return n.AwaitListener(ctx, n.Addr) }
