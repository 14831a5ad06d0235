package status

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/lockstep/lockstep/internal/admin/seam"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	// A voter fetches at least twice a second.
	voterSilence = 3 * time.Second
	voterLag     = 10 * time.Second

	// quorumWitnesses is the number of brokers through which the survey looks for a controller.
	quorumWitnesses = 5
	// namesPerRequest keeps requests about all topics below the broker's limits.
	namesPerRequest = 500
)

// Options say which cluster to check.
type Options struct {
	Servers    []string // at least one
	Client     []kgo.Opt
	ClientFile string        // that Client is from, or empty
	Timeout    time.Duration // of one request
	MaxDiskUse int           // a higher percentage is a problem
}

// survey is a Check under way.
type survey struct {
	*Options
	*Report
	ctx      context.Context
	topicIDs map[[16]byte]string
	links    map[int32]*connection // to the brokers that respond

	mu sync.Mutex // guards Unchecked, Groups and links while brokers are asked in parallel
}

// Check describes the cluster. A failure becomes a part of the report.
func Check(ctx context.Context, o Options) *Report {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	s := &survey{Options: &o, ctx: ctx, links: map[int32]*connection{}, Report: &Report{
		Time: time.Now().UTC().Truncate(time.Second), Problems: []Problem{}, Notes: []Problem{},
		Unchecked: []string{}, Brokers: []*Broker{}, Reassignments: []Reassignment{},
		Groups: []*Group{},
	}}
	if err := s.run(); err != nil {
		s.Problems = []Problem{noBroker(err)}
		return s.Report
	}
	s.diagnose(o.MaxDiskUse)
	return s.Report
}

func (s *survey) run() error {
	known, seed, err := first(s.ctx, s.Options, s.Servers, listBrokers)
	if err != nil {
		return err
	}
	// A broker that reaches the controller has current metadata. The seed may be cut off.
	via := cmp.Or(s.readQuorum(seed.address, known), seed)
	if err := s.readMetadata(via); err != nil {
		return err
	}
	s.connectFlags = "--bootstrap-server " + shellWord(seed.address)
	if s.ClientFile != "" {
		s.connectFlags += " --command-config " + shellWord(s.ClientFile)
	}
	s.readFencedBrokers(via)
	s.readReassignments(via)
	s.countReplicas()
	s.readMinISRs(via)
	s.eachBroker(s.visit)
	s.noteMissingGroups()
	s.readLag()
	s.measureReassignments()
	s.findHiddenTopics(via)
	s.readOffsetsReplicas()
	s.readChoices()
	slices.Sort(s.Unchecked)
	return nil
}

var plainWord = regexp.MustCompile(`^[\w./:@+-]+$`)

// shellWord quotes a text unless a shell takes it as it is.
func shellWord(text string) string {
	if plainWord.MatchString(text) {
		return text
	}
	return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'"
}

func listBrokers(c *connection) (*kmsg.MetadataResponse, error) {
	req := kmsg.NewPtrMetadataRequest()
	req.Topics = []kmsg.MetadataRequestTopic{} // none; nil would be all
	return request[*kmsg.MetadataResponse](c, req)
}

func addressOf(host string, port int32) string {
	return net.JoinHostPort(host, strconv.Itoa(int(port)))
}

// readQuorum returns a connection to a broker that has reached the active controller, or nil.
func (s *survey) readQuorum(seed string, known *kmsg.MetadataResponse) *connection {
	addresses := []string{seed}
	for _, b := range known.Brokers {
		if at := addressOf(b.Host, b.Port); at != seed && len(addresses) < quorumWitnesses {
			addresses = append(addresses, at)
		}
	}
	q, via, err := first(s.ctx, s.Options, addresses, func(c *connection) (*seam.Quorum, error) {
		resp, err := request[*kmsg.DescribeQuorumResponse](c, seam.QuorumRequest())
		if err != nil {
			return nil, err
		}
		return seam.QuorumOf(resp, nil)
	})
	switch {
	case err == nil:
		s.Quorum = quorumOf(q)
	case isSilence(err) || kerr.IsRetriable(err):
		s.noController = err
	default:
		s.skip("the quorum", err)
	}
	return via
}

// quorumOf compares times of the leader's clock only.
func quorumOf(q *seam.Quorum) *Quorum {
	var now, end int64
	for _, v := range q.CurrentVoters {
		now, end = max(now, v.LastFetchTimestamp, v.LastCaughtUpTimestamp), max(end, v.LogEndOffset)
	}
	quorum := &Quorum{Leader: q.LeaderID, Epoch: q.LeaderEpoch}
	for _, v := range q.CurrentVoters {
		voter := Voter{ID: v.ReplicaID, State: VoterUp, Lag: end - v.LogEndOffset}
		switch {
		case v.ReplicaID == q.LeaderID:
		case v.LogEndOffset < 0:
			voter.State, voter.Lag = VoterDown, -1
		case now-v.LastFetchTimestamp > voterSilence.Milliseconds():
			voter.State = VoterDown
		case voter.Lag > 0 && now-v.LastCaughtUpTimestamp > voterLag.Milliseconds():
			voter.State = VoterBehind
		}
		quorum.Voters = append(quorum.Voters, voter)
	}
	slices.SortFunc(quorum.Voters, func(a, b Voter) int { return cmp.Compare(a.ID, b.ID) })
	return quorum
}

// skip notes what the report lacks, and why.
func (s *survey) skip(what string, err error) {
	why := describe(err)
	switch {
	case errors.Is(err, kerr.ClusterAuthorizationFailed):
		why = "the user lacks Describe on the cluster"
	case errors.Is(err, kerr.GroupAuthorizationFailed):
		why = "the user lacks Describe on those groups"
	}
	s.note(fmt.Sprintf("%s: %s", what, why))
}

func (s *survey) note(unchecked string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !slices.Contains(s.Unchecked, unchecked) {
		s.Unchecked = append(s.Unchecked, unchecked)
	}
}

func (s *survey) eachBroker(job func(*Broker)) {
	var all sync.WaitGroup
	for _, b := range s.Brokers {
		all.Go(func() { job(b) })
	}
	all.Wait()
}
