package schedule

import (
	"encoding/base64"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/lockstep/lockstep/core/wire"
)

// InputKind is what comes into a simulation from outside, beside faults.
type InputKind uint8

// The kinds of input. Their names are verbs of a schedule's lines.
const (
	Connect     InputKind = iota // a live client opens a connection to a broker
	Request                      // it sends a frame
	HangUp                       // it closes the connection
	Jump                         // the wall clocks of all nodes move
	Hold                         // nothing passes on a connection, in either direction
	Release                      // it passes again, and its delayed requests are sent
	ClientFault                  // a fault of clients or requests begins or ends; only the trace changes
)

var inputKinds = []string{
	"connect", "request", "hang-up", "jump", "hold", "release", "client-fault",
}

func (k InputKind) String() string { return inputKinds[k] }

// Input is something that came into a simulation from outside. It takes effect when all has
// happened that was due at its time, and before anything later: so a run with the same inputs is
// the same run.
type Input struct {
	Kind   InputKind
	At     time.Duration // since the faults' phase began
	Conn   int           // the connection, numbered as they were opened
	Broker int           // of Connect: its id
	Frame  []byte        // of Request: without its size
	By     time.Duration // of Jump; of Request: its delay

	Label string // of the client fault that caused or changed this input
	Text  string // of ClientFault: its description
	Ends  bool   // of ClientFault
	Late  bool   // of Hold: the held requests are sent even if the client has hung up
	// Response is what the client gets for a Request, without its size. The broker never sees the
	// request, unless Applied is set.
	Response []byte
	Applied  bool
	Lost     bool // of Request: the connection closes in place of the broker's response
}

func (in *Input) check(o *Options) error {
	switch {
	case in.At < 0 || in.Conn < 0 || in.Kind == Request && in.By < 0:
		return errors.New("negative number")
	case in.Kind == Connect && !slices.Contains(BrokerIDs(&o.Cluster), int32(in.Broker)):
		return fmt.Errorf("there is no broker %d", in.Broker)
	case in.Kind == Request && len(in.Frame) < 8:
		return errors.New("a request has at least 8 bytes")
	case len(in.Response) > 0 && len(in.Response) < 4:
		return errors.New("a response has at least 4 bytes")
	}
	return nil
}

// API names what a request asks, as Kafka does, and its version: "Fetch/17".
func (in *Input) API() string {
	key, version := int16(binary.BigEndian.Uint16(in.Frame)), binary.BigEndian.Uint16(in.Frame[2:])
	return fmt.Sprintf("%s/%d", wire.KeyName(key), version)
}

// String is the input as a schedule's line.
func (in *Input) String() string {
	var text inputText
	if in.Kind == Request {
		encode := base64.RawStdEncoding.EncodeToString
		text = inputText{in.API(), encode(in.Frame), encode(in.Response)}
	}
	return in.Kind.String() + " " + formatFields(newAreGiven(in.fields(&text), "label"))
}

// inputText is the fields of a request that have another form in a schedule.
type inputText struct {
	api             string // for people who read the line
	frame, response string
}

// fields are those of the input's kind. Those from the label on are optional.
func (in *Input) fields(text *inputText) []field {
	at, conn, label := field{"at", &in.At}, field{"conn", &in.Conn}, field{"label", &in.Label}
	switch in.Kind {
	case Connect:
		return []field{at, conn, {"broker", &in.Broker}, label}
	case Request:
		return []field{
			at, conn, {"api", &text.api}, {"frame", &text.frame}, label, {"delay", &in.By},
			{"response", &text.response}, {"applied", &in.Applied}, {"lost", &in.Lost},
		}
	case Jump:
		return []field{at, {"by", &in.By}, label}
	case Hold:
		return []field{at, conn, label, {"late", &in.Late}}
	case ClientFault:
		return []field{at, label, {"text", &in.Text}, {"ends", &in.Ends}}
	}
	return []field{at, conn, label}
}

// parseInput reads what String wrote, without the verb.
func parseInput(kind InputKind, words []string) (in Input, err error) {
	in.Kind = kind
	var text inputText
	if err := parseFields(words, in.fields(&text)); err != nil {
		return in, err
	}
	if in.Frame, err = decodeFrame(text.frame); err != nil {
		return in, fmt.Errorf("frame: %w", err)
	}
	if text.response == "" {
		return in, nil
	}
	if in.Response, err = decodeFrame(text.response); err != nil {
		return in, fmt.Errorf("response: %w", err)
	}
	return in, nil
}

func decodeFrame(text string) ([]byte, error) {
	return base64.RawStdEncoding.DecodeString(strings.TrimRight(text, "="))
}

// inputKind finds the kind of input that a line's verb names.
func inputKind(verb string) (InputKind, bool) {
	i := slices.Index(inputKinds, verb)
	return InputKind(max(i, 0)), i >= 0
}
