package main

import (
	"encoding/binary"
	"net"
	"strconv"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// bareVersions are those that a stock client may use. They are flexible, and name topics.
var bareVersions = map[kmsg.Key]int16{
	kmsg.Produce: 9, kmsg.Fetch: 12, kmsg.Metadata: 9, kmsg.OffsetFetch: offsetFetchVersion,
	kmsg.ApiVersions: 3, kmsg.InitProducerID: 4,
}

// parseRequest reads a frame with its size. The request refers to the frame's bytes.
func parseRequest(key int16, frame []byte) (req kmsg.Request, correlation []byte) {
	const versionAt, correlationAt, clientAt = 6, 8, 12
	req = kmsg.RequestForKey(key)
	req.SetVersion(int16(binary.BigEndian.Uint16(frame[versionAt:])))
	body := frame[clientAt+2+int(binary.BigEndian.Uint16(frame[clientAt:])):]
	if req.IsFlexible() {
		body = body[1:] // tags
	}
	must("reading a request", req.(kmsg.UnsafeReadFrom).UnsafeReadFrom(body))
	return req, frame[correlationAt:clientAt]
}

func responseFrame(correlation []byte, resp kmsg.Response) []byte {
	frame := append(make([]byte, 4, 128), correlation...)
	if kmsg.Key(resp.Key()) != kmsg.ApiVersions {
		frame = append(frame, 0) // tags
	}
	return withSize(resp.AppendTo(frame), 0)
}

// withSize sets the size of a frame, of which so many more bytes follow.
func withSize(frame []byte, more int) []byte {
	binary.BigEndian.PutUint32(frame, uint32(len(frame)-4+more))
	return frame
}

// describe responds to the requests that have no records. Most responses are empty.
func (b *bare) describe(req kmsg.Request) kmsg.Response {
	resp := req.ResponseKind()
	switch resp := resp.(type) {
	case *kmsg.ApiVersionsResponse:
		for key, version := range bareVersions {
			resp.ApiKeys = append(resp.ApiKeys,
				kmsg.ApiVersionsResponseApiKey{ApiKey: key.Int16(), MaxVersion: version})
		}
	case *kmsg.MetadataResponse:
		b.addMetadata(resp)
	case *kmsg.InitProducerIDResponse:
		resp.ProducerID, resp.ProducerEpoch = 1, 0
	case *kmsg.OffsetFetchResponse:
		partitions := []kmsg.OffsetFetchResponseTopicPartition{{Offset: committedOffset}}
		resp.Topics = []kmsg.OffsetFetchResponseTopic{{Topic: topic, Partitions: partitions}}
	}
	return resp
}

func (b *bare) addMetadata(resp *kmsg.MetadataResponse) {
	addrs := b.Addrs
	if b.TLSAddrs != nil {
		addrs = b.TLSAddrs
	}
	for i, addr := range addrs {
		host, port, _ := net.SplitHostPort(addr)
		number, _ := strconv.Atoi(port)
		resp.Brokers = append(resp.Brokers,
			kmsg.MetadataResponseBroker{NodeID: int32(i), Host: host, Port: int32(number)})
	}
	t := kmsg.MetadataResponseTopic{Topic: new(topic)}
	for p := range b.Partitions {
		t.Partitions = append(t.Partitions, kmsg.MetadataResponseTopicPartition{
			Partition: p, Leader: p % int32(len(b.Addrs)), LeaderEpoch: -1,
		})
	}
	resp.Topics = []kmsg.MetadataResponseTopic{t}
}
