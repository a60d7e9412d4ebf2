package archive

import (
	"bytes"
	"cmp"
	"context"
	"embed"
	"errors"
	"fmt"
	"io/fs"
	"strings"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
)

// migrations has one file for each version of the schema, in the order of their names. A released file
// never changes.
//
//go:embed schema/*.sql
var migrations embed.FS

// lastBreaking is the last migration that an earlier archive could not work with. An archive stops at a
// version that it does not know, so later migrations are recorded only as a revision of this one.
const lastBreaking = 2

const (
	connectTime   = 10 * time.Second
	statementTime = time.Minute
	migrationLock = 0x686f6c646c696e65 // "holdline"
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
	return pgx.BeginTxFunc(ctx, d.conn, pgx.TxOptions{IsoLevel: pgx.ReadCommitted}, func(tx pgx.Tx) error { return d.migrate(ctx, tx) })
}

// migrate applies the migrations that the database lacks.
func (d *database) migrate(ctx context.Context, tx pgx.Tx) error {
	version, applied, err := lockVersion(ctx, tx)
	if err != nil {
		return err
	}
	files, _ := fs.Glob(migrations, "schema/*.sql") // the pattern is valid
	if version > len(files) {
		return setupError{fmt.Errorf("the schema has version %d, and this release knows %d: upgrade linkctl", version, len(files))}
	}
	if 0 < applied && applied < len(files) {
		d.log.Info("migrating the schema: this takes minutes in a large database", "from", applied, "to", len(files))
	}
	for ; applied < len(files); applied++ {
		if err := applyMigration(ctx, tx, files[applied], applied+1); err != nil {
			return fmt.Errorf("apply %s: %w", files[applied], err)
		}
	}
	return nil
}

func applyMigration(ctx context.Context, tx pgx.Tx, file string, number int) error {
	sql, _ := migrations.ReadFile(file) // it is embedded
	if _, err := tx.Exec(ctx, string(sql)); err != nil {
		return err
	}
	record := `INSERT INTO holdline.migrations (version) VALUES ($1)`
	if number > lastBreaking {
		record = `UPDATE holdline.migrations SET revision = $1 WHERE version = (SELECT max(version) FROM holdline.migrations)`
	}
	_, err := tx.Exec(ctx, record, number)
	return err
}

// lockVersion waits for any other archive's migration. It returns the schema's version, and the number of
// migrations that have been applied.
func lockVersion(ctx context.Context, tx pgx.Tx) (version, applied int, err error) {
	_, err = tx.Exec(ctx, `SELECT set_config('idle_in_transaction_session_timeout', '1min', true), pg_advisory_xact_lock($1)`, int64(migrationLock))
	if err != nil {
		return 0, 0, err
	}
	var exists bool
	err = tx.QueryRow(ctx, `SELECT EXISTS (SELECT FROM pg_tables WHERE schemaname = 'holdline' AND tablename = 'migrations')`).Scan(&exists)
	if exists {
		// A database of 0.14 lacks the column revision.
		const query = `SELECT max(version), max(greatest(version, (to_jsonb(m) ->> 'revision')::integer)) FROM holdline.migrations m`
		err = tx.QueryRow(ctx, query).Scan(&version, &applied)
	}
	return version, applied, err
}
