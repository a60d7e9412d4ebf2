// Package inventory finds an Asterisk's phones and queues in its lists of hints, devices and queues.
//
// It never controls a call or changes Asterisk's configuration.
package inventory
