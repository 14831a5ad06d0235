package schedule

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/lockstep/lockstep/core/buggify"
	"github.com/lockstep/lockstep/sim/internal/settings"
)

// settings sets a few configuration keys, and lowers a few of the core's thresholds.
func (d *drawing) settings(*rand.Rand) {
	o := &d.Options
	for key, value := range settings.Keys(d.Seed, o.needsMet()) {
		o.setUnlessGiven(key, value)
	}
	for _, t := range settings.Thresholds(d.Seed) {
		isSame := func(given buggify.Threshold) bool { return given.Name == t.Name }
		if !slices.ContainsFunc(o.Thresholds, isSame) {
			o.Thresholds = append(o.Thresholds, t)
		}
	}
}

// needsMet has the needs that the sections of sim/internal/settings/keys.txt name.
func (o *Options) needsMet() map[string]bool {
	c := &o.Cluster
	hasCoordinated := len(o.Groups)+len(o.Txns)+c.Threads > 0 || o.HasShares()
	compresses := func(p ProducerOptions) bool { return p.Codec != "" }
	isOld := func(x TxnOptions) bool { return x.Old }
	isNewest := o.Transactions.Version == NewestTxnVersion && !slices.ContainsFunc(o.Txns, isOld)
	return map[string]bool{
		"anything":            true,
		"authorizer":          c.Guests > 0,
		"compression":         slices.ContainsFunc(o.Producers, compresses),
		"config-admin":        c.Admin.Configs > 0,
		"consumer-groups":     o.HasNatives(),
		"groups":              len(o.Groups) > 0,
		"light-load":          o.hasLightLoad(),
		"log-dirs":            c.LogDirs > 1,
		"logins":              c.Login > 0 || c.HasLoginListener(),
		"newest-transactions": isNewest && c.Sweep+c.Admin.Features == 0,
		"no-config-admin":     c.Admin.Configs == 0,
		"only-sweep":          c.Sweep > 0 && c.Brokers >= 3 && !hasCoordinated,
		"quotas":              o.HasQuotas(),
		"shares":              o.HasShares(),
		"streams":             c.Threads > 0,
		"tier":                o.HasTier(),
		"transactions":        o.HasTransactions(),
	}
}

func (o *Options) hasLightLoad() bool {
	bytesPerSecond := 0
	for _, p := range o.Producers {
		size := max(p.Spread, 1) * p.Records * (p.Size + RecordOverhead)
		bytesPerSecond += int(time.Duration(size) * time.Second / p.Interval)
	}
	return bytesPerSecond < 10_000
}

// VariesFeature reports whether a property is one that seeds draw to vary a feature. A run is valid
// with and without it.
func VariesFeature(property string) bool {
	key, _, _ := strings.Cut(property, "=")
	return settings.IsIncidental(key) || property == KeyAllowEveryone+"=true"
}

// parseThreshold reads "name=value".
func (o *Options) parseThreshold(text string) error {
	name, value, _ := strings.Cut(text, "=")
	least, ok := settings.LeastThreshold(name)
	if !ok {
		return fmt.Errorf("no threshold %q; there are: %s", name,
			strings.Join(settings.ThresholdNames(), ", "))
	}
	n, err := strconv.Atoi(value)
	if err != nil || n < least {
		return fmt.Errorf("threshold %s: %q is not an integer of at least %d", name, value, least)
	}
	o.Thresholds = append(o.Thresholds, buggify.Threshold{Name: name, Value: n})
	return nil
}
