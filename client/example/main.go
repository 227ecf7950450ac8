// Example prints where each resource runs, moves one, and waits until it runs on its new node.
//
//	example [-socket PATH] RESOURCE NODE
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"log"
	"slices"
	"time"

	"linuxha/client"
)

func main() {
	log.SetFlags(0)
	socket := flag.String("socket", client.SocketPath(""), "the daemon's socket")
	if flag.Parse(); flag.NArg() != 2 {
		log.Fatal("usage: example [-socket PATH] RESOURCE NODE")
	}
	err := run(client.NewClient(*socket), flag.Arg(0), flag.Arg(1))
	if refusal, is := errors.AsType[*client.Refusal](err); is {
		log.Fatalf("refused (%s): %s", refusal.Kind, refusal.Text)
	} else if err != nil {
		log.Fatal(err)
	}
}

func run(c *client.Client, resource, node string) error {
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Minute)
	defer cancel()

	status, err := c.Status(ctx)
	if err != nil {
		return err
	}
	for _, n := range status.Nodes {
		fmt.Printf("%s is %s and runs %v\n", n.Name, n.State, n.Running)
	}

	if _, err := c.Order(ctx, client.Order{Do: "move", Resource: resource, Node: node}); err != nil {
		return err
	}
	arrived := errors.New("arrived") // any error ends the watch
	err = c.WatchStatus(ctx, func(status *client.Status) error {
		if slices.ContainsFunc(status.Resources, func(r client.Resource) bool { return r.ID == resource && runsOn(r, node) }) {
			return arrived
		}
		return nil
	})
	if !errors.Is(err, arrived) {
		return errors.Join(fmt.Errorf("%s has not arrived on %s", resource, node), err)
	}
	fmt.Printf("%s now runs on %s\n", resource, node)
	return nil
}

// runsOn reports whether a resource, or every member of a group, runs on a node.
func runsOn(r client.Resource, node string) bool {
	if len(r.Members) > 0 {
		return !slices.ContainsFunc(r.Members, func(m client.Resource) bool { return !runsOn(m, node) })
	}
	return slices.ContainsFunc(r.On, func(i client.Instance) bool { return i.Node == node && i.Failed == "" && !i.Unknown && !i.Stopping })
}
