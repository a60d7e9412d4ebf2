package api

import (
	"encoding/json"
	"fmt"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
)

// MaxDevices is the number of DNs that a cluster can hold, and so the most that a request may list.
const MaxDevices = 500_000

// countingCodecs replace connect's codecs for requests that list DNs. A decoded DN takes some
// hundred times the size of its encoding, so a list that is too long is rejected undecoded.
func countingCodecs() connect.HandlerOption {
	fromJSON := protojson.UnmarshalOptions{DiscardUnknown: true}.Unmarshal
	return connect.WithHandlerOptions(
		connect.WithCodec(countingCodec{"proto", longestProtoList, proto.Marshal, proto.Unmarshal}),
		connect.WithCodec(countingCodec{"json", longestJSONList, protojson.Marshal, fromJSON}),
		connect.WithCodec(countingCodec{"json; charset=utf-8", longestJSONList, protojson.Marshal, fromJSON}),
	)
}

type countingCodec struct {
	name        string
	longestList func([]byte) int // leaves malformed input to unmarshal
	marshal     func(proto.Message) ([]byte, error)
	unmarshal   func([]byte, proto.Message) error
}

func (c countingCodec) Name() string { return c.name }

func (c countingCodec) Marshal(m any) ([]byte, error) { return c.marshal(m.(proto.Message)) }

func (c countingCodec) Unmarshal(data []byte, m any) error {
	if n := c.longestList(data); n > MaxDevices {
		return fmt.Errorf("the request has %d DNs, and the limit is %d", n, MaxDevices)
	}
	return c.unmarshal(data, m.(proto.Message))
}

func longestProtoList(data []byte) (longest int) {
	var counts [16]int // by field number: the requests' lists have low ones
	for {
		field, _, size := protowire.ConsumeField(data)
		if size < 0 {
			return longest
		}
		if data = data[size:]; int(field) < len(counts) {
			counts[field]++
			longest = max(longest, counts[field])
		}
	}
}

// skipped is a JSON value that takes no memory.
type skipped struct{}

func (*skipped) UnmarshalJSON([]byte) error { return nil }

func longestJSONList(data []byte) int {
	var lists struct{ Devices, IDs, Planned []skipped }
	_ = json.Unmarshal(data, &lists)
	return max(len(lists.Devices), len(lists.IDs), len(lists.Planned))
}
