// Package checksum protects a Raft log entry from the leader that created it to every
// node that stores, replicates or applies it. Neither log store verifies an entry when it
// reads one, so without this a bit error on one disk is replicated as committed data.
//
// The checksum is a CRC-32C of the entry's index, term, type and data, kept in
// raft.Log.Extensions as one version byte and four bytes in network order. Earlier releases
// store and replicate that field without reading it, so it needs no feature level.
//
// The package never rejects an entry for having no checksum: earlier releases wrote none.
package checksum
