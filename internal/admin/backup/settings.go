package backup

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/internal/admin/seam"
)

// A follower spends a twentieth of its time on the settings, within these limits.
const (
	rereadFactor = 20
	rereadAtMost = 5 * time.Second
	// staleAfter is how long cuts may use the old settings while reads of new ones fail.
	staleAfter = time.Minute
)

// storeKeys are the topic keys that a Store gets: they decide on compaction and segments.
var storeKeys = []string{
	"cleanup.policy", "delete.retention.ms", "max.compaction.lag.ms", "min.cleanable.dirty.ratio",
	"min.compaction.lag.ms", "segment.bytes", "segment.ms",
}

// Settings are all that a new cluster takes from the source besides its logs. They do not change.
type Settings struct {
	Read time.Time `json:"-"` // before the first request

	// The fields are those of a Manifest. The topics have no partitions.
	Credentials bool              `json:"credentials"`
	Broker      map[string]string `json:"broker"`
	Topics      []Topic           `json:"topics"`
	Notes       []string          `json:"notes,omitempty"`
	Records     [][]byte          `json:"records"` // for the metadata log
}

// Settings are the latest ones. They are not nil after Cut has returned a cut, or Has true.
func (f *Follower) Settings() *Settings { return f.settings }

// keepSettings reads the settings again if they are old or lack a topic of a view. After an error
// there are no settings, and so no cuts.
func (f *Follower) keepSettings(v *view) error {
	now, ids := f.o.Host.Now(), f.settings.topicIDs()
	isComplete := f.settings != nil && !slices.ContainsFunc(v.names(), func(name string) bool {
		return ids[name] != idText(v.topics[name].id)
	})
	if isComplete && now.Sub(f.settings.Read).Abs() < f.reread {
		return nil
	}
	switch err := f.readSettings(now); {
	case err == nil:
		f.reread = min(rereadFactor*f.o.Host.Now().Sub(now), rereadAtMost)
	case !isComplete || seam.IsPermanent(err) || now.Sub(f.settings.Read) > staleAfter:
		f.settings = nil
		return err
	}
	return nil
}

// cover reports whether the configs, which may be nil, have all topics of a view.
func (c *configs) cover(v *view) bool {
	return c != nil && !slices.ContainsFunc(v.names(), func(name string) bool {
		return c.topicIDs[name] != v.topics[name].id
	})
}

func (f *Follower) configureKeptLogs() {
	f.configureLogs()
	for _, l := range f.logs {
		ms, _ := strconv.ParseInt(f.configs.retention[l.partition.Topic]["delete.retention.ms"], 10, 64)
		keptOf(l).deleteRetention = config.Duration(ms, time.Millisecond)
	}
}

func (f *Follower) readSettings(now time.Time) error {
	if err := f.describeConfigs(); err != nil {
		return err
	}
	if err := f.store.Configure(f.configs.forStore); err != nil {
		return err
	}
	v, m, notes := f.cluster.view, &Manifest{}, slices.Clip(f.configs.notes)
	for _, name := range v.names() {
		if f.o.SkipRemote && f.configs.isTiered[name] {
			notes = append(notes, fmt.Sprintf("topic %s is incomplete: --skip-remote leaves out the "+
				"records that are only in the remote store", name))
		}
		m.Topics = append(m.Topics, Topic{
			Name: name, ID: idText(v.topics[name].id), Retention: f.configs.retention[name],
			Tiered: f.configs.isTiered[name],
		})
	}
	records, err := f.describe(m)
	if err != nil {
		return err
	}
	f.settings = &Settings{
		Read: now, Credentials: f.o.Secrets != nil, Broker: f.configs.settings, Topics: m.Topics,
		Notes: notes, Records: metadata.MarshalAll(records, metadata.DefaultVersion),
	}
	return nil
}

// topicIDs are by name. The settings may be nil.
func (s *Settings) topicIDs() map[string]string {
	ids := map[string]string{}
	if s != nil {
		for _, t := range s.Topics {
			ids[t.Name] = t.ID
		}
	}
	return ids
}

// covers reports whether the settings have all topics of a cut. They may be nil.
func (s *Settings) covers(c *Cut) bool {
	ids := s.topicIDs()
	return s != nil &&
		!slices.ContainsFunc(c.Topics, func(t CutTopic) bool { return ids[t.Name] != t.ID })
}

// recordsFor returns the records without the configs of other topics than those of a cut.
func (s *Settings) recordsFor(c *Cut) (records []metadata.Record, err error) {
	isInCut := map[string]bool{}
	for _, t := range c.Topics {
		isInCut[t.Name] = true
	}
	for _, raw := range s.Records {
		r, err := metadata.Unmarshal(raw)
		if err != nil {
			return nil, fmt.Errorf("the source's settings: %w", err)
		}
		x, _ := r.(*metadata.ConfigRecord)
		if x == nil || x.ResourceType != metadata.ResourceTopic || isInCut[x.ResourceName] {
			records = append(records, r)
		}
	}
	return records, nil
}
