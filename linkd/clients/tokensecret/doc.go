// Package tokensecret binds tokens to the cluster secret, so that a rotation revokes them.
package tokensecret
