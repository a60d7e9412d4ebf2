// Package sites tests real linkd processes under network faults: three sites on network namespaces,
// with a 30 ms round trip. It has only tests, which make test-sites runs.
package sites
