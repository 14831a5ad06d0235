package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/lockstep/lockstep/cmd/lockstepd/internal/daemon"
	"github.com/lockstep/lockstep/cmd/lockstepd/internal/takeover"
	"github.com/lockstep/lockstep/cmd/lockstepd/internal/trialstart"
	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/internal/base/safetext"
	"github.com/lockstep/lockstep/internal/base/terminal"
	"github.com/spf13/pflag"
)

// forecast is what would happen if a node started with a configuration file, as "lockstepd check" tells it.
type forecast struct {
	File       string         `json:"file"`
	Starts     bool           `json:"starts"`
	Node       int32          `json:"node"`
	Roles      []string       `json:"roles,omitempty"`
	Listeners  []string       `json:"listeners,omitempty"`
	Advertised []string       `json:"advertised,omitempty"`
	Quorum     string         `json:"quorum,omitempty"`
	LogDirs    []dirForecast  `json:"logDirs,omitempty"`
	Store      *storeForecast `json:"objectStore,omitempty"`
	Warnings   []string       `json:"warnings,omitempty"`
	Errors     []string       `json:"errors,omitempty"`
}

// runCheck is "lockstepd check": exit code 0 if the node would start, 1 if this machine stands in its way, 2 if the file does.
// The code is also 1 if the node would start with an object store that does not work, or
// with an expired certificate.
func runCheck(args []string, stdout, stderr io.Writer) int {
	flags := pflag.NewFlagSet("lockstepd check", pflag.ContinueOnError)
	set := flags.StringArray("set", nil, "override one key: `key=value`; may be repeated")
	asJSON := flags.Bool("json", false, "print the result as JSON")
	flags.Usage = func() {
		terminal.Help(stdout, "Validate a server.properties and report whether a node would "+
			"start with it. The start's own code reads the log directories, and changes nothing in "+
			"them. With tiered storage, check also writes, reads and "+
			"deletes a small object in the object store.\n\nUsage: lockstepd check FILE [--set "+
			"key=value] [--json]", flags)
	}
	err := terminal.ParseFlags(flags, args)
	if errors.Is(err, pflag.ErrHelp) {
		return exitOK
	}
	if err == nil && flags.NArg() != 1 {
		err = errors.New("check takes one configuration file; see lockstepd check --help")
	}
	if err != nil {
		return usageError(stderr, err)
	}
	f, code := foresee(&options{config: flags.Arg(0), set: *set})
	if *asJSON {
		err = printJSON(stdout, f)
	} else {
		_, err = io.WriteString(stdout, terminal.Fit(f.text(), terminal.Columns(stdout)))
	}
	if err != nil {
		fmt.Fprintf(stderr, "lockstepd: the output is incomplete: %v\n", err)
		return exitFailed
	}
	return code
}

// foresee reads the configuration as a start would, and looks at the machine without changing it.
func foresee(o *options) (*forecast, int) {
	f := &forecast{File: o.config}
	overrides, err := o.overrides()
	var props []config.Property
	if err == nil {
		props, err = readProperties(o.config)
	}
	var cfg *config.Config
	if err == nil {
		cfg, f.Warnings, err = parseConfig(append(props, overrides...))
	}
	if err != nil {
		f.Errors = strings.Split(err.Error(), "\n")
		return f, exitUsage
	}
	f.describe(cfg)
	f.LogDirs, err = foreseeLogDirs(cfg)
	if unmounted := daemon.NotesOfFile(o.config).Check(cfg); unmounted != nil {
		for i := range f.LogDirs {
			f.LogDirs[i].State = "empty, although the node has run before"
		}
		err = unmounted
	}
	soon, expired, unreadable := checkCertificates(cfg, time.Now())
	short, missing := checkMachine(cfg, time.Now())
	f.Warnings = slices.Concat(f.Warnings, soon, short, checkNames(cfg), checkQuorum(cfg),
		checkStoreSettings(cfg), checkHTTPPort(cfg))
	var malformed error
	f.Store, malformed = foreseeStore(cfg)
	if f.Store != nil && f.Store.Versioned {
		f.Warnings = append(f.Warnings, versionedBucket)
	}
	overridden, unsupported := takeover.Check(cfg)
	f.Warnings = append(f.Warnings, overridden...)
	if err = errors.Join(err, unsupported, missing); err == nil { // the trial would repeat these
		var atStart []string
		atStart, err = trialstart.Node(cfg)
		f.Warnings = append(f.Warnings, atStart...)
	}
	err = errors.Join(err, malformed, checkPorts(cfg), unreadable)
	if f.Starts = err == nil; !f.Starts {
		f.Errors = strings.Split(err.Error(), "\n")
	}
	f.Errors = append(f.Errors, expired...)
	f.Warnings = append(f.Warnings, checkStoreIdentity(cfg, f)...)
	if f.Store.fails() {
		f.Errors = append(f.Errors, "object store: "+f.Store.Error)
	}
	if len(f.Errors) > 0 {
		return f, exitFailed
	}
	return f, exitOK
}

func (f *forecast) describe(cfg *config.Config) {
	f.Node = cfg.NodeID
	if cfg.Broker {
		f.Roles = append(f.Roles, "broker")
	}
	if cfg.Controller {
		f.Roles = append(f.Roles, "controller")
	}
	for _, l := range cfg.Listeners {
		f.Listeners = append(f.Listeners, l.Name+"://"+l.Addr())
	}
	for _, l := range cfg.Advertised {
		f.Advertised = append(f.Advertised, l.Name+"://"+l.Addr())
	}
	var controllers []string
	for _, v := range cfg.Voters {
		controllers = append(controllers, fmt.Sprintf("%d@%s", v.ID, v.Addr()))
	}
	f.Quorum = "voters " + strings.Join(controllers, ", ")
	if !cfg.HasStaticVoters() {
		for _, l := range cfg.BootstrapServers {
			controllers = append(controllers, l.Addr())
		}
		f.Quorum = "discovered through " + strings.Join(controllers, ", ")
	}
}

// checkNames finds hosts that this machine cannot find, of other controllers and of what clients are told.
func checkNames(cfg *config.Config) (warnings []string) {
	var hosts []string
	for _, v := range cfg.Voters {
		hosts = append(hosts, v.Host)
	}
	for _, l := range append(slices.Clone(cfg.Advertised), cfg.BootstrapServers...) {
		hosts = append(hosts, l.Host)
	}
	slices.Sort(hosts)
	ctx, cancel := context.WithTimeout(context.Background(), lookupPatience)
	defer cancel()
	for _, host := range slices.Compact(hosts) {
		if host == "" || net.ParseIP(host) != nil {
			continue
		}
		if _, err := net.DefaultResolver.LookupHost(ctx, host); err != nil {
			warnings = append(warnings, fmt.Sprintf("the host name %s does not resolve on this "+
				"machine, so nodes and clients may not reach it (%v)", host, err))
		}
	}
	return warnings
}

// checkPorts finds listeners whose port another process has.
func checkPorts(cfg *config.Config) (err error) {
	for _, l := range cfg.Listeners {
		try, failed := net.Listen("tcp", l.Addr())
		if failed != nil {
			err = errors.Join(err, fmt.Errorf("listener %s: %w", l.Name, failed))
			continue
		}
		try.Close()
	}
	return err
}

// checkHTTPPort returns a warning and no error, because a node starts without that port.
func checkHTTPPort(cfg *config.Config) (warnings []string) {
	address, _ := cfg.Value("http.listeners")
	if address == "" {
		return nil
	}
	try, err := net.Listen("tcp", address)
	if err != nil {
		return []string{fmt.Sprintf("the node would serve no metrics and health checks: %v. Set "+
			"http.listeners to a free HOST:PORT", err)}
	}
	try.Close()
	return nil
}

func (f *forecast) text() string {
	var b strings.Builder
	line := func(label, format string, args ...any) {
		fmt.Fprintf(&b, "%-12s %s\n", label, safetext.Line(fmt.Sprintf(format, args...)))
	}
	if len(f.Roles) > 0 {
		line("node", "%d, %s", f.Node, strings.Join(f.Roles, " and "))
		line("listens on", "%s", strings.Join(f.Listeners, ", "))
		if len(f.Advertised) > 0 {
			line("clients use", "%s", strings.Join(f.Advertised, ", "))
		}
		line("controllers", "%s", f.Quorum)
	}
	for _, d := range f.LogDirs {
		line("data", "%s: %s", d.Path, d.State)
	}
	if f.Store != nil {
		line("remote data", "%s", f.Store.text())
	}
	for _, w := range f.Warnings {
		line("warning", "%s", w)
	}
	for _, e := range f.Errors {
		line("error", "%s", e)
	}
	switch {
	case !f.Starts:
		b.WriteString("The node would not start.\n")
	case f.Store.fails():
		b.WriteString("The node would start, but could not copy or read remote segments.\n")
	case len(f.Errors) > 0:
		b.WriteString("The node would start, but clients and nodes would reject its certificate.\n")
	case f.Store != nil && f.Store.State == storeUnmarked:
		b.WriteString("The node would start, but may not use this object store.\n")
	default:
		b.WriteString("The node would start.\n")
	}
	return b.String()
}
