// Package archive copies calls, queue visits, agent changes and gaps from the JSON API to PostgreSQL.
//
// A page and its cursor are stored by one statement, and only if the stored cursor is still the one after
// which the page was read. So any number of archives may run, and die at any point. An archive never
// acknowledges a cursor that the database has not committed, and never builds SQL from a record.
package archive
