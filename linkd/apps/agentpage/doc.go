// Package agentpage has the agent's page: static files with which an agent logs on and controls the calls of
// one DN in a browser. It is also the example that applications copy.
//
// The page uses only the public JSON API and /v1/client.mjs, with a short-lived token, so this package never
// reads the state.
package agentpage
