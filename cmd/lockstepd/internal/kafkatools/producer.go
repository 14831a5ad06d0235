package kafkatools

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/lockstep/lockstep/internal/base/terminal"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
)

type producerTool struct {
	*console
	brokerList, readerClass string

	parser *lineParser
	config producerConfig
}

// inputLine is the result of one read of standard input.
type inputLine struct {
	text []byte
	err  error
}

// runConsoleProducer is "kafka-console-producer.sh".
func runConsoleProducer(args []string, stdout, stderr io.Writer) int {
	const usage = "--topic NAME [flags]\n\nWrites each line of standard input as a record."
	t := &producerTool{console: newConsole("producer", "reader", usage, stdout, stderr)}
	t.pairsFlag(&t.formatPairs, "reader-property", "property", "how to read a line: `key=value` "+
		"with parse.key, key.separator, parse.headers, headers.delimiter, headers.separator, "+
		"headers.key.separator, null.marker or ignore.error")
	t.flags.StringVar(&t.brokerList, "broker-list", "", "`brokers`, without --bootstrap-server")
	t.flags.StringVar(&t.readerClass, "line-reader", "LineMessageReader", "only this `class`")
	t.flags.Bool("sync", false, "send one record at a time, and stop at the first failure")
	t.flags.Int("socket-buffer-size", 0, "has no effect")
	for name, key := range producerFlags() { // order: the help sorts them
		t.flags.String(name, "", "the `value` of "+key)
	}
	t.flags.Lookup("compression-codec").Usage = "`codec`: none, gzip, snappy, lz4 or zstd; " +
		"gzip if it is left out"
	return t.main(withDefaultCodec(args), t.run)
}

// withDefaultCodec completes a --compression-codec that has no value.
func withDefaultCodec(args []string) []string {
	i := slices.Index(args, "--compression-codec")
	if i >= 0 && (i == len(args)-1 || strings.HasPrefix(args[i+1], "-")) {
		return slices.Insert(slices.Clone(args), i+1, "gzip")
	}
	return args
}

func (t *producerTool) configure() error {
	if t.topic == "" {
		return errors.New("--topic is required")
	}
	format, err := readProperties(t.formatFile, t.formatPairs...)
	if err != nil {
		return err
	}
	builtIn(format, "--line-reader", t.readerClass, map[string]bool{"LineMessageReader": true})
	if t.parser, err = newLineParser(format); err != nil {
		return err
	}
	t.warnOfMisplaced(format)
	client, err := t.clientProperties()
	if err != nil {
		return err
	}
	t.overrideWithFlags(client, producerFlags())
	if t.config, err = newProducerConfig(client); err != nil {
		return err
	}
	t.servers = cmp.Or(t.servers, t.brokerList)
	err = t.configureConnection(client)
	if client.has("max.block.ms") {
		t.timeout = t.config.maxBlock
	}
	return err
}

func (t *producerTool) run(ctx context.Context) error {
	if err := t.configure(); err != nil {
		return err
	}
	s, err := newSender(t.console, t.config)
	if err != nil {
		return err
	}
	defer s.close()
	if err := t.awaitCluster(ctx, s.batching); err != nil {
		return err
	}
	ctx, stopReading := context.WithCancel(ctx)
	defer stopReading()
	go s.reportStalls()
	inputErr := t.sendLines(ctx, s, t.readLines(ctx))
	sendErr := s.finish()
	return cmp.Or(inputErr, sendErr)
}

// readLines reads in a goroutine of its own, because nothing interrupts a read of standard input.
func (t *producerTool) readLines(ctx context.Context) <-chan inputLine {
	input := bufio.NewReaderSize(os.Stdin, 64<<10)
	reader := lineReader{input: input, limit: int(t.config.maxRequestSize)}
	prompts := terminal.Is(os.Stdin) && terminal.Is(t.stdout)
	lines := make(chan inputLine)
	go func() {
		for {
			if prompts {
				fmt.Fprint(t.stdout, ">")
			}
			text, err := reader.next()
			select {
			case lines <- inputLine{text, err}:
			case <-ctx.Done():
				return
			}
			if err != nil && err != errLineTooLong {
				return
			}
		}
	}()
	return lines
}

// sendLines returns at the end of the input, at a signal, or when the sender has stopped.
func (t *producerTool) sendLines(ctx context.Context, s *sender, lines <-chan inputLine) error {
	for number := 1; ctx.Err() == nil && s.stopped.Err() == nil; number++ {
		select {
		case <-ctx.Done():
		case <-s.stopped.Done():
		case line := <-lines:
			if line.err == io.EOF {
				return nil
			}
			if err := t.sendLine(ctx, s, number, line); err != nil {
				return fmt.Errorf("line %d: %w", number, err)
			}
		}
	}
	return nil
}

func (t *producerTool) sendLine(ctx context.Context, s *sender, number int, line inputLine) error {
	if number == 1 { // as in Kafka, an empty input creates no topic
		if err := t.awaitTopic(ctx, s.batching); err != nil {
			return err
		}
	}
	if line.err == errLineTooLong {
		s.onResult(number, s.errTooLarge())
		return nil
	}
	if line.err != nil {
		return line.err
	}
	record, err := t.parser.parse(line.text)
	if err == nil {
		s.send(number, record)
	}
	return err
}

// awaitTopic lets the broker create the topic, and waits for it for max.block.ms.
func (t *producerTool) awaitTopic(ctx context.Context, client *kgo.Client) error {
	const quietTries = 4 // the creation of a topic takes a moment
	began := time.Now()
	// A signal must not discard the line that was just read, so it does not cancel the request.
	limited, cancel := context.WithTimeout(context.Background(), t.config.maxBlock+optionalTimeout)
	defer cancel()
	for try := 1; ; try++ {
		_, err := t.describeTopic(limited, client, true)
		switch {
		case err == nil || isPermanent(err):
			return err
		case time.Since(began) > t.config.maxBlock:
			return fmt.Errorf("timed out after %s (max.block.ms): %w", t.config.maxBlock, err)
		case try >= quietTries && ctx.Err() != nil:
			return fmt.Errorf("not sent: %w", err)
		case try == quietTries && errors.Is(err, kerr.UnknownTopicOrPartition):
			printf(t.stderr, "Waiting up to %s for topic %s, which does not exist; "+
				"kafka-topics.sh --create creates it\n", t.config.maxBlock, t.topic)
		}
		time.Sleep(reconnectAfter)
	}
}
