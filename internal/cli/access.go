package cli

import (
	"cmp"
	"context"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"os"
	"os/user"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"linuxha/client"
	"linuxha/internal/api"
	"linuxha/internal/cluster"
	"linuxha/internal/daemon"
	"linuxha/internal/host/document"
	"linuxha/internal/ops"
)

func newAccess() *cobra.Command {
	cmd := &cobra.Command{
		Use: "access", Short: "Manage who may view and change the cluster, besides root",
		Long: `A viewer sees everything except secrets. An operator can also start, stop, move and drain. An admin
has the permissions of root, and can run any program as root on every node.

For remote access, set HA_SERVER (comma-separated node addresses), HA_AUTHORITY (a copy of
/etc/ha/authority.crt), and either HA_TOKEN or HA_CERTIFICATE and HA_KEY.`,
	}
	cmd.AddCommand(newGrant(), newRevoke(), newAccessList(), newWhoami(),
		accessSwitch("open", "Allow unauthenticated access to a part of the API", "%s is open without authentication\n"),
		accessSwitch("close", "Require authentication for a part of the API again", "%s requires the role viewer\n"))
	return cmd
}

func newGrant() *cobra.Command {
	cmd := &cobra.Command{
		Use: "grant NAME", Short: "Grant a role to a local user or group, a new token, or a certificate",
		Long: `Grant a role to a local user or group, a new token, or a certificate. It applies on every node, and
replaces any previous role. A token is printed once, and cannot be shown again. A former token of
the same name stops working.`,
		Example: `  ha access grant anna
  ha access grant oncall --group --role operator
  ha access grant prometheus --token > prometheus.token
  ha access grant deploy --token --role admin --for 8h
  ha access grant laptop --certificate laptop.crt`,
		Args: cobra.ExactArgs(1), ValidArgsFunction: cobra.NoFileCompletions,
	}
	f := addOrderFlags(cmd)
	role := cmd.Flags().String("role", string(cluster.Viewer), "viewer, operator or admin")
	group := cmd.Flags().Bool("group", false, "NAME is a group of users")
	token := cmd.Flags().Bool("token", false, "create a token called NAME, for remote access")
	certificate := cmd.Flags().String("certificate", "", "file with a client certificate from any issuer")
	valid := addLifetime(cmd, "for", 0, "revoke the permission after this time, such as 12h or 90d")
	cmd.RegisterFlagCompletionFunc("role", cobra.FixedCompletions([]string{"viewer", "operator", "admin"}, cobra.ShellCompDirectiveNoFileComp))
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		g := client.Grant{Kind: cluster.UserRight, Name: args[0], Role: cluster.AccessRole(*role)}
		switch certified := cmd.Flags().Changed("certificate"); {
		case *group && *token, certified && (*group || *token):
			return usage("use only one of --group, --token and --certificate")
		case *group:
			g.Kind = cluster.GroupRight
		case *token:
			g.Kind = cluster.TokenRight
			if *f.dryRun {
				break
			}
			if _, err := keepPrivate(cmd); err != nil {
				return err
			}
		case certified:
			text, err := readCertificate(*certificate)
			if err != nil {
				return usage("--certificate: %w", err)
			}
			g.Kind, g.Certificate = cluster.CertificateRight, text
		}
		if cmd.Flags().Changed("for") {
			if *valid <= 0 {
				return usage("--for needs a duration such as 8h, not %s", *valid)
			}
			g.Expires = time.Now().Add(*valid)
		}
		if *f.dryRun {
			return showGrant(f, g)
		}
		replaces := *token && hasToken(cmd.Context(), g.Name)
		made, err := connect().Grant(cmd.Context(), g)
		if err != nil {
			return err
		}
		if replaces {
			fmt.Fprintf(cmd.ErrOrStderr(), "warning: the former token %q no longer works; give its users the new one\n", g.Name)
		}
		if *f.asJSON {
			return printJSON(cmd.OutOrStdout(), made)
		}
		printGranted(cmd, made)
		return nil
	}
	return cmd
}

// hasToken reports whether a token of this name is known to exist.
func hasToken(ctx context.Context, name string) bool {
	access, err := connect().Access(ctx)
	return err == nil && slices.ContainsFunc(access.Rights, func(r client.Right) bool { return r.Kind == cluster.TokenRight && r.Name == name })
}

func showGrant(f orderFlags, g client.Grant) error {
	o := client.Order{Do: "access-grant", Right: &g}
	if g.Kind == cluster.TokenRight {
		_, o.TokenHash = api.NewToken()
	}
	return f.showAs(o, func(out io.Writer, v *client.Consequences) {
		r := v.Result.Rights[0]
		fmt.Fprintln(out, "afterwards", holder(r.Kind, r.Name, r.Role, r.Expires))
	})
}

// readCertificate returns the certificate in a file of at most 1 MiB, without any key beside it.
func readCertificate(path string) (string, error) {
	file, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer file.Close()
	text, err := document.Read(file, 1<<20)
	return string(pem.EncodeToMemory(ops.FirstCertificate([]byte(text)))), err
}

// printGranted leaves a token alone on standard output, for a file or a variable to take it.
func printGranted(cmd *cobra.Command, made *client.Granted) {
	out, notes := cmd.OutOrStdout(), cmd.ErrOrStderr()
	said := holder(made.Kind, made.Name, made.Role, made.Expires)
	if made.Token == "" {
		fmt.Fprintln(out, said)
		if _, err := user.Lookup(made.Name); made.Kind == cluster.UserRight && err != nil && os.Getenv("HA_SERVER") == "" {
			fmt.Fprintf(notes, "note: /etc/passwd here has no %s; for a group add --group, for access over the network --token\n", made.Name)
		}
		return
	}
	fmt.Fprintln(out, made.Token)
	fmt.Fprintf(notes, "%s; it will not be shown again. Example:\n  curl --cacert %s -H \"Authorization: Bearer $TOKEN\" https://NODE:694/v1/status\n", said, daemon.Root(rootDir).Authority())
}

// holder says who has which role for how long.
func holder(kind cluster.RightKind, name string, role cluster.AccessRole, expires time.Time) string {
	text := fmt.Sprintf("%s %s is %s", kind, name, role)
	if !expires.IsZero() {
		text += " until " + expires.Local().Format(time.DateTime)
	}
	return text
}

func newRevoke() *cobra.Command {
	cmd := &cobra.Command{
		Use: "revoke NAME", Short: "Revoke all permissions granted under a name",
		Example: "  ha access revoke anna\n  ha access revoke anna --kind token", Args: cobra.ExactArgs(1), ValidArgsFunction: completeRights,
	}
	f := addOrderFlags(cmd)
	kind := cmd.Flags().String("kind", "", "only this kind: user, group, token, certificate or session")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if err := needAdmin(cmd.Context()); err != nil {
			return err
		}
		order := client.Order{Do: "access-revoke", Right: &client.Grant{Kind: cluster.RightKind(*kind), Name: args[0]}}
		list := func(out io.Writer, rights []client.Right, is string) {
			for _, r := range rights {
				fmt.Fprintf(out, "the permission of %s %s %s revoked\n", r.Kind, r.Name, is)
			}
		}
		if *f.dryRun {
			return f.showAs(order, func(out io.Writer, v *client.Consequences) {
				if list(out, v.Result.Rights, "would be"); v.Result.Problem != "" {
					fmt.Fprintln(out, v.Result.Problem)
				}
			})
		}
		a, err := give(cmd.Context(), order)
		if err != nil {
			return err
		}
		if !*f.asJSON {
			list(cmd.OutOrStdout(), a.Result.Rights, "is")
		}
		switch {
		case a.Result.Problem != "":
			return errors.New(a.Result.Problem)
		case *f.asJSON:
			return printJSON(cmd.OutOrStdout(), map[string]any{"revoked": a.Result.Rights})
		}
		return nil
	}
	return cmd
}

func completeRights(cmd *cobra.Command, _ []string, _ string) (names []string, _ cobra.ShellCompDirective) {
	if access, err := connect().Access(cmd.Context()); err == nil {
		for _, r := range access.Rights {
			names = append(names, r.Name)
		}
	}
	return names, cobra.ShellCompDirectiveNoFileComp
}

func newAccessList() *cobra.Command {
	cmd := &cobra.Command{Use: "list", Short: "List the granted roles, and what is open without authentication", Example: "  ha access list", Args: cobra.NoArgs}
	asJSON := addJSON(cmd)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		access, err := connect().Access(cmd.Context())
		if err != nil {
			return err
		}
		out := cmd.OutOrStdout()
		if *asJSON {
			return printJSON(out, access)
		}
		t := &table{}
		t.add("NAME", "KIND", "ROLE", "EXPIRES", "GRANTED BY")
		t.add("root", "user", "admin", "never")
		for _, r := range access.Rights {
			expires := "never"
			if r.Expired(time.Now()) {
				expires = styleOf(out).warn("expired")
			} else if !r.Expires.IsZero() {
				expires = r.Expires.Local().Format(time.DateTime)
			}
			t.add(r.Name, string(r.Kind), string(r.Role), expires, cmp.Or(r.By, "the configuration"))
		}
		t.print(out)
		fmt.Fprintf(out, "\nopen without authentication: %s\n", cmp.Or(strings.Join(access.Open, ", "), "nothing"))
		return nil
	}
	return cmd
}

func newWhoami() *cobra.Command {
	cmd := &cobra.Command{Use: "whoami", Short: "Show your identity and role", Example: "  ha access whoami", Args: cobra.NoArgs}
	asJSON := addJSON(cmd)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		c, err := connect().Whoami(cmd.Context())
		if err != nil {
			return err
		}
		if *asJSON {
			return printJSON(cmd.OutOrStdout(), c)
		}
		fmt.Fprintln(cmd.OutOrStdout(), holder(c.Kind, c.Name, c.Role, c.Expires))
		return nil
	}
	return cmd
}

func accessSwitch(use, short, done string) *cobra.Command {
	parts := client.Openable()
	cmd := &cobra.Command{Use: use + " " + strings.Join(parts, "|"), Short: short, Example: "  ha access " + use + " health", Args: cobra.ExactArgs(1), ValidArgs: parts}
	f := addOrderFlags(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if *f.dryRun {
			return f.showAs(client.Order{Do: "access-" + use, Part: args[0]}, func(out io.Writer, _ *client.Consequences) {
				fmt.Fprintf(out, "afterwards "+done, args[0])
			})
		}
		if err := connect().SetOpen(cmd.Context(), args[0], use == "open"); err != nil {
			return err
		}
		if *f.asJSON {
			return printJSON(cmd.OutOrStdout(), map[string]any{"part": args[0], "open": use == "open"})
		}
		fmt.Fprintf(cmd.OutOrStdout(), done, args[0])
		return nil
	}
	return cmd
}
