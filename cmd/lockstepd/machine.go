package main

import (
	"context"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/lockstep/lockstep/cmd/lockstepd/internal/daemon"
	"github.com/lockstep/lockstep/cmd/lockstepd/internal/javaopts"
	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/internal/kafka/nodeconfig"
)

// lookupPatience bounds how long the machine's own name may take to resolve.
const lookupPatience = 2 * time.Second

// machineName is what a listener on all addresses is advertised as: the machine's name, as in Kafka. A name that the machine
// itself cannot resolve is of no use to clients.
func machineName() string {
	name, err := os.Hostname()
	if err != nil || name == "" {
		return loopback
	}
	ctx, cancel := context.WithTimeout(context.Background(), lookupPatience)
	defer cancel()
	if _, err := net.DefaultResolver.LookupHost(ctx, name); err != nil {
		return loopback
	}
	return name
}

const loopback = "127.0.0.1"

// parseConfig is config.Parse on this machine, where values may refer to secrets that it has. It looks the machine's name up only where a listener needs it.
func parseConfig(props []config.Property) (*config.Config, []string, error) {
	return parseConfigWith(props, javaopts.Read(os.Getenv))
}

// parseConfigWith also reads the JAAS file that the JVM options name.
func parseConfigWith(props []config.Property, java javaopts.Properties) (*config.Config, []string, error) {
	props, err := config.Resolve(props, nodeconfig.Providers())
	if err != nil {
		return nil, nil, err
	}
	c, warnings, err := java.ParseNode(props, parseOnMachine)
	if err != nil {
		return nil, warnings, err
	}
	return c, append(warnings, warnRelative(c, props)...), nil
}

func parseOnMachine(props []config.Property) (*config.Config, []string, error) {
	c, warnings, err := config.Parse(props)
	if err == nil && c.AdvertisesMachine() {
		return config.ParseOn(machineName(), props)
	}
	return c, warnings, err
}

// warnRelative names log directories that depend on where a node with a configuration file is started: from elsewhere it would begin
// without its records. Nothing here reads ~, quotes or $VARIABLES as a shell does, so a path that begins with one is relative, too.
func warnRelative(c *config.Config, props []config.Property) (warnings []string) {
	isOfFile := func(p config.Property) bool { return strings.Contains(p.Origin, ":") }
	isPlaced := func(p config.Property) bool {
		return strings.HasPrefix(p.Key, "log.dir") && p.Value != "" && !isOfFile(p)
	}
	if !slices.ContainsFunc(props, isOfFile) || slices.ContainsFunc(props, isPlaced) {
		return nil
	}
	dirs := c.LogDirs
	if !slices.Contains(dirs, c.LogDir) {
		dirs = append(slices.Clone(dirs), c.LogDir)
	}
	for _, dir := range dirs {
		if !filepath.IsAbs(dir) {
			warnings = append(warnings, fmt.Sprintf("log directory %s is a relative path: it "+
				"is %s now, and changes with the working directory. Use an absolute path in "+
				"log.dirs", dir, daemon.Absolute(dir)))
		}
	}
	return warnings
}
