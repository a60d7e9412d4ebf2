package archive

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
)

const (
	connectTime   = 10 * time.Second
	statementTime = time.Minute
)

// errOvertaken means that another archive has moved the cursor.
var errOvertaken = errors.New("the stored cursor has changed")

// database connects when it is used, and again after a failure.
type database struct {
	config *pgx.ConnConfig
	conn   *pgx.Conn // nil: not connected
	log    hclog.Logger
}

func newDatabase(connection string, log hclog.Logger) (*database, error) {
	config, err := pgx.ParseConfig(connection)
	if err != nil {
		return nil, fmt.Errorf("%w: name the database as postgres://USER@HOST/DATABASE", err)
	}
	config.ConnectTimeout = cmp.Or(config.ConnectTimeout, connectTime)
	config.DefaultQueryExecMode = pgx.QueryExecModeCacheDescribe // prepared statements need a session, which a pooler may not keep
	config.RuntimeParams["application_name"] = cmp.Or(config.RuntimeParams["application_name"], "linkctl archive")
	config.RuntimeParams["client_encoding"] = "UTF8"
	if config.ValidateConnect == nil { // of several hosts, skip a standby, which a former primary becomes
		config.ValidateConnect = pgconn.ValidateConnectTargetSessionAttrsReadWrite
	}
	return &database{config: config, log: log}, nil
}

func (d *database) close() {
	if d.conn != nil {
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		defer cancel()
		_ = d.conn.Close(ctx) // nothing is pending
		d.conn = nil
	}
}

// cursor returns a switch's cursor, which is empty at first.
func (d *database) cursor(ctx context.Context, sw string) (cursor string, err error) {
	err = d.query(ctx, &cursor, `SELECT coalesce((SELECT cursor FROM holdline.progress WHERE switch = $1), '')`, sw)
	return cursor, err
}

// store stores the page that follows a cursor, and returns the number of its new calls.
func (d *database) store(ctx context.Context, sw, after string, page []byte) (int, error) {
	var added *int
	replaceNUL(page)
	err := d.query(ctx, &added, `SELECT holdline.store_page($1, $2, $3)`, sw, after, page)
	if err != nil || added == nil {
		return 0, cmp.Or(err, errOvertaken)
	}
	return *added, nil
}

// replaceNUL turns each U+0000 of a JSON text into U+FFFD, because PostgreSQL cannot store it.
func replaceNUL(text []byte) {
	for {
		_, escaped, _ := bytes.Cut(text, []byte{'\\'})
		if len(escaped) == 0 {
			return
		}
		if bytes.HasPrefix(escaped, []byte("u0000")) {
			copy(escaped, "ufffd")
		}
		text = escaped[1:]
	}
}

// query runs a statement that returns one value.
func (d *database) query(ctx context.Context, result any, sql string, args ...any) error {
	err := d.connect(ctx)
	if err == nil {
		ctx, cancel := context.WithTimeout(ctx, statementTime)
		defer cancel()
		err = d.conn.QueryRow(ctx, sql, args...).Scan(result)
	}
	if err == nil {
		return nil
	}
	d.close()
	err = fmt.Errorf("PostgreSQL: %w", err)
	const authorisation, noDatabase, noPrivilege = "28", "3D000", "42501"
	if e, ok := errors.AsType[*pgconn.PgError](err); ok && (strings.HasPrefix(e.Code, authorisation) || e.Code == noDatabase || e.Code == noPrivilege) {
		return setupError{err}
	}
	return err
}

func (d *database) connect(ctx context.Context) (err error) {
	if d.conn != nil {
		return nil
	}
	d.conn, err = pgx.ConnectConfig(ctx, d.config)
	if err != nil {
		return err
	}
	var major int
	_, _ = fmt.Sscanf(d.conn.PgConn().ParameterStatus("server_version"), "%d", &major)
	if encoding := d.conn.PgConn().ParameterStatus("server_encoding"); encoding != "UTF8" || major < 14 {
		return setupError{fmt.Errorf("the database has version %d and encoding %s: use version 14 or later, and UTF8", major, encoding)}
	}
	return d.migrate(ctx)
}
