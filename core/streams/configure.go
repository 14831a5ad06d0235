package streams

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// What a heartbeat's answer can say about the group, by Kafka's codes.
const (
	StaleTopology                = 0
	MissingSourceTopics          = 1
	IncorrectlyPartitionedTopics = 2
	MissingInternalTopics        = 3
	ShutdownApplication          = 4
	AssignmentDelayed            = 5
	MissingClientTags            = 6
)

// Problem is why a group cannot run yet, or not as it should.
type Problem struct {
	Code   int8
	Detail string
}

func problem(code int8, format string, args ...any) *Problem {
	return &Problem{code, fmt.Sprintf(format, args...)}
}

// Configured is a topology with the topics that there are (Kafka's ConfiguredTopology).
type Configured struct {
	Subtopologies []ConfiguredSubtopology // by id; empty if the topics that exist do not fit
	Missing       []InternalTopic         // that the broker is to create, by name
	Problem       *Problem                // nil: the group can run
}

// ConfiguredSubtopology is a subtopology whose number of tasks is known.
type ConfiguredSubtopology struct {
	ID           string
	Tasks        int32
	Sources      []string // topics that it reads, sorted
	Sinks        []string // repartition topics that it writes, sorted
	Repartitions []InternalTopic
	Changelogs   []InternalTopic
}

// IsStateful reports whether there is something that a standby could keep.
func (s *ConfiguredSubtopology) IsStateful() bool { return len(s.Changelogs) > 0 }

// InternalTopic is a topic of the application's own.
type InternalTopic struct {
	Name              string
	Partitions        int32
	ReplicationFactor int16 // 0: the broker's default
	Configs           []kmsg.TopicInfoConfig
}

// Has reports whether a task is one of the topology.
func (c *Configured) Has(t Task) bool {
	i, ok := slices.BinarySearchFunc(c.Subtopologies, t.Subtopology, func(s ConfiguredSubtopology,
		id string) int {
		return strings.Compare(s.ID, id)
	})
	return ok && t.Partition >= 0 && t.Partition < c.Subtopologies[i].Tasks
}

// NumTasks is how many tasks the group has.
func (c *Configured) NumTasks() (n int) {
	for i := range c.Subtopologies {
		n += int(c.Subtopologies[i].Tasks)
	}
	return n
}

// AsSaid is a topology as the application describes it, before its topics were looked up. Internal
// topics have as many partitions as the application wants, or 0.
func AsSaid(t *Topology) *Configured {
	c := &configuring{
		topology: t, existing: func(string) int32 { return 0 }, decided: map[string]int32{},
	}
	said := &Configured{}
	for i := range t.Subtopologies {
		for _, topic := range t.Subtopologies[i].RepartitionSourceTopics {
			c.decided[topic.Topic] = topic.NumPartitions
		}
		said.Subtopologies = append(said.Subtopologies, c.subtopology(&t.Subtopologies[i], 0))
	}
	return said
}

// Configure decides how many partitions the application's own topics must have, and which of them
// are missing. partitions is how many an existing topic has; 0: it does not exist. An error is a
// topology for which that cannot be said.
func Configure(t *Topology, partitions func(topic string) int32) (*Configured, error) {
	c := &configuring{
		topology: t, existing: partitions, decided: map[string]int32{}, fixed: map[string]bool{},
	}
	if missing := c.missingSources(); len(missing) > 0 {
		return &Configured{Problem: problem(
			MissingSourceTopics, "source topics are missing: %s", summary(missing),
		)}, nil
	}
	if err := c.decideRepartitions(); err != nil {
		return nil, err
	}
	if p := c.copartition(); p != nil {
		return &Configured{Problem: p}, nil
	}
	done, tasks := &Configured{}, int64(0)
	for i := range t.Subtopologies {
		s := &t.Subtopologies[i]
		done.Subtopologies = append(done.Subtopologies, c.subtopology(s, c.tasks(s)))
		tasks += int64(done.Subtopologies[i].Tasks)
	}
	if tasks > maxTasks {
		return nil, fmt.Errorf("the topology has %d tasks; the limit is %d", tasks, maxTasks)
	}
	return c.checkInternal(done), nil
}

const (
	// maxTasks bounds a topology. A few bytes of a subtopology make a task for each input partition.
	maxTasks = 100_000
	// maxChain bounds the passes over a topology, and so the repartition topics that follow each other.
	maxChain = 100
)

// configuring is a topology whose topics are being looked at.
type configuring struct {
	topology *Topology
	existing func(topic string) int32
	decided  map[string]int32 // partitions of internal topics
	fixed    map[string]bool  // repartition topics whose partitions the application has said
}

// partitions is how many a topic has, or is to have; 0: that is not known.
func (c *configuring) partitions(topic string) int32 {
	return cmp.Or(c.existing(topic), c.decided[topic])
}

func (c *configuring) missingSources() (missing []string) {
	for i := range c.topology.Subtopologies {
		for _, topic := range c.topology.Subtopologies[i].SourceTopics {
			if c.existing(topic) == 0 {
				missing = append(missing, topic)
			}
		}
	}
	slices.Sort(missing)
	return slices.Compact(missing)
}

// decideRepartitions gives a repartition topic as many partitions as the largest input of the
// subtopology that writes it. That input may be a repartition topic itself, so it goes round until
// all are known.
func (c *configuring) decideRepartitions() error {
	for i := range c.topology.Subtopologies {
		for _, t := range c.topology.Subtopologies[i].RepartitionSourceTopics {
			if t.NumPartitions != 0 {
				c.decided[t.Topic], c.fixed[t.Topic] = t.NumPartitions, true
			}
		}
	}
	for pass := 1; ; pass++ {
		if pass > maxChain {
			return fmt.Errorf("the topology has a chain of more than %d repartition topics", maxChain)
		}
		progress, unknown := c.decideSinks()
		if unknown && !progress {
			return fmt.Errorf(
				"the topology has a loop: the partitions of its repartition topics depend on each other",
			)
		}
		if !unknown {
			break
		}
	}
	for i := range c.topology.Subtopologies {
		for _, t := range c.topology.Subtopologies[i].RepartitionSourceTopics {
			if c.decided[t.Topic] == 0 {
				return fmt.Errorf(
					"no subtopology writes to repartition topic %s, so its partition count "+
						"cannot be determined", t.Topic,
				)
			}
		}
	}
	return nil
}

func (c *configuring) decideSinks() (progress, unknown bool) {
	for i := range c.topology.Subtopologies {
		s := &c.topology.Subtopologies[i]
		n := c.widestKnown(s)
		for _, sink := range s.RepartitionSinkTopics {
			if c.decided[sink] != 0 {
				continue
			}
			if n != 0 {
				c.decided[sink], progress = n, true
			} else {
				unknown = true
			}
		}
	}
	return progress, unknown
}

// widestKnown is the most partitions of what a subtopology reads, of those that are known.
func (c *configuring) widestKnown(s *Subtopology) (most int32) {
	for _, t := range s.RepartitionSourceTopics {
		most = max(most, c.decided[t.Topic])
	}
	for _, topic := range s.SourceTopics {
		most = max(most, c.partitions(topic))
	}
	return most
}

// copartition has the topics that are joined have as many partitions each.
func (c *configuring) copartition() *Problem {
	for i := range c.topology.Subtopologies {
		s := &c.topology.Subtopologies[i]
		for _, g := range s.CopartitionGroups {
			var external, internal []string
			for _, at := range g.SourceTopics {
				external = append(external, s.SourceTopics[at])
			}
			for _, at := range g.RepartitionSourceTopics {
				internal = append(internal, s.RepartitionSourceTopics[at].Topic)
			}
			if p := c.align(external, internal); p != nil {
				return p
			}
		}
	}
	return nil
}

// align gives repartition topics the partitions that those they are joined with have.
func (c *configuring) align(external, internal []string) *Problem {
	leading := external
	if len(leading) == 0 {
		leading = slices.DeleteFunc(slices.Clone(internal), func(t string) bool { return !c.fixed[t] })
	}
	want := int32(0)
	for _, topic := range leading {
		n := c.partitions(topic)
		if want != 0 && n != want {
			return problem(IncorrectlyPartitionedTopics,
				"copartitioned topics must have the same number of partitions: %s", c.counted(leading))
		}
		want = n
	}
	if want == 0 {
		for _, topic := range internal {
			want = max(want, c.partitions(topic))
		}
	}
	for _, topic := range internal {
		if n := c.partitions(topic); c.fixed[topic] && n != want {
			return problem(IncorrectlyPartitionedTopics,
				"repartition topic %s specifies %d partitions, but is copartitioned with a "+
					"topic that has %d",
				topic, n, want)
		}
		c.decided[topic] = want
	}
	return nil
}

func (c *configuring) counted(topics []string) string {
	var counted []string
	for _, topic := range topics {
		counted = append(counted, fmt.Sprintf("%s=%d", topic, c.partitions(topic)))
	}
	slices.Sort(counted)
	return strings.Join(counted, ", ")
}

// tasks is how many tasks a subtopology has: as many as its largest input has partitions.
func (c *configuring) tasks(s *Subtopology) (tasks int32) {
	for _, topic := range sourcesOf(s) {
		tasks = max(tasks, c.partitions(topic))
	}
	return tasks
}

func (c *configuring) subtopology(s *Subtopology, tasks int32) ConfiguredSubtopology {
	done := ConfiguredSubtopology{
		ID: s.SubtopologyID, Tasks: tasks, Sources: distinct(s.SourceTopics),
		Sinks: distinct(s.RepartitionSinkTopics),
	}
	for _, t := range s.RepartitionSourceTopics {
		partitions := cmp.Or(t.NumPartitions, c.decided[t.Topic]) // a join may follow those that exist
		done.Repartitions = append(done.Repartitions, internalTopic(&t, partitions))
	}
	for _, t := range s.StateChangelogTopics {
		done.Changelogs = append(done.Changelogs, internalTopic(&t, tasks))
	}
	slices.SortFunc(done.Repartitions, compareInternal)
	slices.SortFunc(done.Changelogs, compareInternal)
	return done
}

func distinct(names []string) []string {
	names = slices.Clone(names)
	slices.Sort(names)
	return slices.Compact(names)
}

func internalTopic(t *kmsg.TopicInfo, partitions int32) InternalTopic {
	return InternalTopic{
		Name: t.Topic, Partitions: partitions, ReplicationFactor: t.ReplicationFactor, Configs: t.Configs,
	}
}

func compareInternal(a, b InternalTopic) int { return strings.Compare(a.Name, b.Name) }

// checkInternal finds which of the application's own topics are missing, or are not as they must
// be.
func (c *configuring) checkInternal(done *Configured) *Configured {
	wanted := map[string]InternalTopic{}
	for i := range done.Subtopologies {
		for _, t := range slices.Concat(
			done.Subtopologies[i].Repartitions, done.Subtopologies[i].Changelogs,
		) {
			wanted[t.Name] = t
		}
	}
	var missing []string
	for _, name := range slices.Sorted(maps.Keys(wanted)) {
		t := wanted[name]
		switch n := c.existing(name); {
		case n == 0:
			done.Missing = append(done.Missing, t)
			missing = append(missing, name)
		case n != t.Partitions:
			return &Configured{Problem: problem(IncorrectlyPartitionedTopics,
				"topic %s must have %d partitions, not %d", name,
				t.Partitions, n)}
		}
	}
	if len(missing) > 0 {
		done.Problem = problem(MissingInternalTopics, "internal topics are missing: %s", summary(missing))
	}
	return done
}

// summary names the first topics.
func summary(topics []string) string {
	const most = 3
	if len(topics) <= most {
		return strings.Join(topics, ", ")
	}
	return fmt.Sprintf(
		"%s and %d more", strings.Join(topics[:most], ", "), len(topics)-most,
	)
}
