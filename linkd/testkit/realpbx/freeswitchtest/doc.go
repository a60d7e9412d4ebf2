// Package freeswitchtest runs a real FreeSWITCH on loopback, with the SIP phones and the numbers of package
// asterisk's call centre, for tests that are given the program's path.
//
// FreeSWITCH connects a socket to a public address before it reads its configuration, so the package never
// starts it on a network that has more than loopback. It shares no code with the driver under test.
package freeswitchtest
