package api

import (
	"compress/gzip"
	"context"
	"errors"
	"io"
	"net/http"

	"connectrpc.com/connect"

	"github.com/holdline/holdline/transport/api/apipb/apipbconnect"
	"github.com/holdline/holdline/transport/lib/textfile"
)

// DefaultPort is the API's port where an address names none.
const DefaultPort = "7500"

// Bounds of one request, in bytes. The largest have 50,000 devices; all others are questions, which may
// be open for long.
const (
	maxMessage  = textfile.MaxBytes + maxQuestion // a file and the request around it
	maxQuestion = 64 << 10
)

// bound is the one that counts for a method.
func bound(s connect.Spec) []connect.HandlerOption {
	switch s.Procedure {
	case apipbconnect.OperatorPutDevicesProcedure, apipbconnect.OperatorDeleteDevicesProcedure:
		return []connect.HandlerOption{connect.WithReadMaxBytes(maxMessage), countingCodecs()}
	case apipbconnect.OperatorApplyProcedure, apipbconnect.BackupsRestoreProcedure:
		return []connect.HandlerOption{connect.WithReadMaxBytes(maxMessage)}
	}
	return []connect.HandlerOption{connect.WithReadMaxBytes(maxQuestion)}
}

// Service is what a node answers. Its errors are what the client gets: a
// connect.Error with the code that fits, NotLeader, or Refused. A code of
// Unavailable promises that nothing was done.
type Service = apipbconnect.OperatorHandler

// quickly compresses for many who look at a node, rather than for a narrow line.
var quickly = connect.WithCompression("gzip",
	func() connect.Decompressor { return new(gzip.Reader) },
	func() connect.Compressor {
		w, _ := gzip.NewWriterLevel(io.Discard, gzip.BestSpeed) // fails for unknown levels only
		return w
	})

// NewHandler serves svc under the Operator's paths, and under those of the other services that it implements.
func NewHandler(svc Service, opts ...connect.HandlerOption) http.Handler {
	opts = append([]connect.HandlerOption{connect.WithConditionalHandlerOptions(bound), connect.WithCompressMinBytes(1 << 10), quickly}, opts...)
	mux := http.NewServeMux()
	mux.Handle(apipbconnect.NewOperatorHandler(svc, opts...))
	if clients, ok := svc.(apipbconnect.ClientsHandler); ok {
		mux.Handle(apipbconnect.NewClientsHandler(clients, opts...))
	}
	if trials, ok := svc.(apipbconnect.TrialsHandler); ok {
		mux.Handle(apipbconnect.NewTrialsHandler(trials, opts...))
	}
	if records, ok := svc.(apipbconnect.RecordsHandler); ok {
		mux.Handle(apipbconnect.NewRecordsHandler(records, opts...))
	}
	if backups, ok := svc.(apipbconnect.BackupsHandler); ok {
		mux.Handle(apipbconnect.NewBackupsHandler(backups, opts...))
	}
	if configuration, ok := svc.(apipbconnect.ConfigurationHandler); ok {
		mux.Handle(apipbconnect.NewConfigurationHandler(configuration, opts...))
	}
	return mux
}

// leaving ends streams when the server is told to stop, so that their readers
// go on at another node at once, while other requests may still finish.
type leaving struct{ stop context.Context }

var errLeaving = errors.New("the node is shutting down")

func (l leaving) WrapUnary(next connect.UnaryFunc) connect.UnaryFunc { return next }

func (l leaving) WrapStreamingClient(next connect.StreamingClientFunc) connect.StreamingClientFunc {
	return next
}

func (l leaving) WrapStreamingHandler(next connect.StreamingHandlerFunc) connect.StreamingHandlerFunc {
	return func(ctx context.Context, conn connect.StreamingHandlerConn) error {
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		defer context.AfterFunc(l.stop, cancel)()
		err := next(ctx, conn)
		if err != nil && l.stop.Err() != nil {
			return connect.NewError(connect.CodeUnavailable, errLeaving)
		}
		return err
	}
}
