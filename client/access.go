package client

import (
	"context"
	"net/url"
	"time"
)

// Caller is who has sent a request.
type Caller struct {
	Name    string     `json:"name"`
	Kind    RightKind  `json:"kind"`
	Role    AccessRole `json:"role"`
	From    string     `json:"from,omitempty"` // the address, of one who comes over the network
	Expires time.Time  `json:"expires,omitzero"`
	Session string     `json:"session,omitempty"` // the name by which a browser's session is revoked
}

// Whoami returns as whom the daemon knows this client.
func (c *Client) Whoami(ctx context.Context) (*Caller, error) {
	var v Caller
	return &v, c.get(ctx, "/v1/whoami", &v)
}

// Grant asks for a right.
type Grant struct {
	Kind        RightKind  `json:"kind"`
	Name        string     `json:"name"`
	Role        AccessRole `json:"role,omitempty"` // viewer, unless said
	Expires     time.Time  `json:"expires,omitzero"`
	Certificate string     `json:"certificate,omitempty"` // PEM, for that kind
}

// Granted is a new right. The token is told this once; the cluster keeps only its hash.
type Granted struct {
	Right
	Token string `json:"token,omitempty"`
}

// AccessView is who has which role, and what is open to everybody.
type AccessView struct {
	Rights []Right  `json:"rights"`
	Open   []string `json:"open"`
}

// Access returns who has which role.
func (c *Client) Access(ctx context.Context) (*AccessView, error) {
	var v AccessView
	return &v, c.get(ctx, "/v1/access", &v)
}

// Grant gives a right.
func (c *Client) Grant(ctx context.Context, g Grant) (*Granted, error) {
	var v Granted
	return &v, c.do(ctx, "POST", "/v1/access/rights", g, into(&v))
}

// Revoke ends a right.
func (c *Client) Revoke(ctx context.Context, kind RightKind, name string) error {
	return c.do(ctx, "DELETE", "/v1/access/rights/"+string(kind)+"/"+url.PathEscape(name), nil, into(&Answer{}))
}

// Openable returns the parts of the API that can be opened to everybody.
func Openable() []string { return []string{"metrics", "health"} }

// SetOpen opens one of Openable to everybody, or closes it.
func (c *Client) SetOpen(ctx context.Context, part string, open bool) error {
	method := "DELETE"
	if open {
		method = "PUT"
	}
	return c.do(ctx, method, "/v1/access/open/"+url.PathEscape(part), nil, into(&Answer{}))
}

// SignIn asks for a code.
type SignIn struct {
	Role AccessRole    `json:"role,omitempty"` // the caller's, unless a lower one is said
	For  time.Duration `json:"for,omitempty"`
}

// Code signs one browser in, at the node that has made it.
type Code struct {
	Code    string     `json:"code"`
	Node    string     `json:"node"`
	Person  string     `json:"person"`
	Role    AccessRole `json:"role"`
	Expires time.Time  `json:"expires"` // the session
}

// Session is what a browser gets for a code.
type Session struct {
	Token string `json:"token"`
	// Limited says why the cluster could not keep the session. It is a viewer's then, and counts at this node only.
	Limited string `json:"limited,omitempty"`
}

// SignIn returns a code by which a browser acts as this client.
func (c *Client) SignIn(ctx context.Context, asked SignIn) (*Code, error) {
	var code Code
	return &code, c.do(ctx, "POST", "/v1/session/code", asked, into(&code))
}

// Rotation asks for new keys.
type Rotation struct {
	// Away are members that are not online and may fetch the new keys when they return.
	Away []string `json:"away,omitempty"`
	// RevokeCA switches the API to the new CA at once. Otherwise it keeps the previous one until Finish.
	RevokeCA bool `json:"revoke_ca,omitempty"`
	// Finish makes no new keys, and switches the API to the CA of the last rotation.
	Finish bool `json:"finish,omitempty"`
	// DryRun changes nothing. The answer is that of a rotation in which every online member answers.
	DryRun bool `json:"dry_run,omitempty"`
}

// Rotated tells which members have the new keys, and which have yet to fetch them.
type Rotated struct {
	Nodes []string `json:"nodes"`
	Away  []string `json:"away"`
	// PreviousCA: the API still uses the CA that its clients knew before.
	PreviousCA bool `json:"previous_ca,omitempty"`
}

// RotateKeys replaces the secrets that all members share.
func (c *Client) RotateKeys(ctx context.Context, r Rotation) (*Rotated, error) {
	var v Rotated
	return &v, c.do(ctx, "POST", "/v1/keys/rotate", r, into(&v))
}
