// Package cstaber reads and writes CSTA Phase III in ASN.1 BER (ECMA-285), with the ACSE
// association and the ROSE envelope that carry it over TCP.
//
// BER is a second encoding of the messages of package csta. Tables in the directory layouts give
// the tags of every service and event, and the places of their identifiers and secrets. Parameters
// are bound to the fields of csta's structs by name, so there is no code per message.
//
// An Endpoint frames one connection's messages and maps their invoke IDs. A Decoder turns a
// message into a struct, a Template for the relay, or an outline for traces. Connect and Accept
// let a program that speaks only XML use a BER connection.
//
// Input may use indefinite and non-minimal lengths and constructed strings. Its depth and size
// are limited. The package reads tags and lengths itself, because encoding/asn1 accepts only DER,
// and general BER libraries allocate for every element.
//
// The package never opens a socket, starts a goroutine or decodes private data.
package cstaber
