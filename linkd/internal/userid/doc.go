// Package userid stores a DN's user_id among its aliases, with the prefix "xsi:". The state
// machine thus indexes it and keeps it unique like any other name, at every feature level.
// Configuration files and the operator API show it as a setting of its own.
//
// The package never decides which user a DN without a user_id is.
package userid
