// Package client is the Go client of Linux-HA's HTTP API, and has the types that the API sends
// and receives. The ha command uses it, too.
//
// NewClient connects to the daemon of this host, and NewRemoteClient to a cluster over TLS.
// A request that the daemon refuses fails with a *Refusal. A Client is safe for concurrent use.
package client
