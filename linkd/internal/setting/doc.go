// Package setting reads, checks and writes settings by the struct tags of the types
// that hold them. A setting's names, range and default stand there and nowhere else:
// a node's file, the options in the log, the reference page's test and the running
// links all go by them.
//
//	hcl      its name in the file; then block, label, required or inline: the settings of
//	         the struct in it stand beside the others
//	default  what it is if nobody sets it
//	sparse   the log does not have its default, because an earlier release did not store it
//	range    of a number or a length of time, both ends included
//	off      zero is allowed outside of the range; a value other than "true" names its meaning
//	oneof    the texts that it may be
//	form     the shape that a text must have, see forms.go
//	option   its name in the log if that is another one; "-": it never goes there
//	words    what the log has for the texts of oneof, in their order
//	instead  the required setting that it can replace
//	own      the node's own, though the settings beside it are the cluster's
//	unit     the log has a length of time as a number of these
//
// A setting without hcl is not in files: only an option in the log can change it.
//
// It knows neither the file's syntax nor any setting, and never changes a value to one
// that its tags don't allow.
package setting
