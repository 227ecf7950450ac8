package mirror

import (
	"context"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"

	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netlink/nl"
	"golang.org/x/sys/unix"

	"linuxha/internal/host/spawn"
)

// drbdsetup takes the secret of a connection only on its command line, which every local user can read.
// So this file sends the request of 'drbdsetup connect' to the kernel itself.

// connectRequest makes a resource wait for its peer.
type connectRequest struct {
	Resource  string
	Own, Peer netip.AddrPort
	Secret    string
}

// connectWorker sends the request, because DRBD may wait for a hung disk before it answers.
var connectWorker = spawn.Worker{Name: "ha-volume-connect", Dir: "/", Env: []string{"GOMAXPROCS=1"}, Serve: serveConnect}

func init() { connectWorker.Main() }

// connect does not wait for the connection.
func (d *drbd) connect(ctx context.Context, ends linkEnds) error {
	// Both nodes derive the same secret from the cluster's key, so that it is stored nowhere else.
	secrets := d.host.Secrets("volume " + d.id)
	if len(secrets) == 0 {
		return errors.New("this node has no cluster key")
	}
	secret := hex.EncodeToString(secrets[0][:24]) // DRBD accepts 63 characters.
	lock, err := d.awaitLock(ctx)
	if err != nil {
		return err
	}
	defer lock.Close()
	return connectRequest{Resource: d.name, Own: ends.own, Peer: ends.peer, Secret: secret}.delegate(ctx, lock)
}

// delegate passes the lock to the worker in the same message as the request, so that the lock lasts
// for as long as the request can take effect.
func (r connectRequest) delegate(ctx context.Context, lock *os.File) error {
	request, err := json.Marshal(r)
	if err != nil {
		return err
	}
	socket, err := connectWorker.Start()
	if err != nil {
		return err
	}
	worker, err := unixConn(socket)
	if err != nil {
		return err
	}
	defer worker.Close()
	stop := context.AfterFunc(ctx, func() { worker.Close() })
	defer stop()

	if _, _, err := worker.WriteMsgUnix(request, unix.UnixRights(int(lock.Fd())), nil); err != nil {
		return errors.Join(ctx.Err(), err)
	}
	var failure string
	if err := json.NewDecoder(worker).Decode(&failure); err != nil {
		return fmt.Errorf("DRBD has not answered: %w", errors.Join(ctx.Err(), err))
	}
	if failure != "" {
		return errors.New(failure)
	}
	return nil
}

// unixConn closes the file.
func unixConn(socket *os.File) (*net.UnixConn, error) {
	defer socket.Close()
	conn, err := net.FileConn(socket)
	if err != nil {
		return nil, err
	}
	return conn.(*net.UnixConn), nil
}

// serveConnect keeps the lock that it receives until the process exits.
func serveConnect(socket *os.File, _ []string) {
	daemon, err := unixConn(socket)
	if err != nil {
		return
	}
	message, lock := make([]byte, 4096), make([]byte, unix.CmsgSpace(4))
	size, _, _, _, err := daemon.ReadMsgUnix(message, lock)
	var request connectRequest
	if err != nil || json.Unmarshal(message[:size], &request) != nil {
		return
	}
	var failure string
	if err := request.send(); err != nil {
		failure = err.Error()
	}
	_ = json.NewEncoder(daemon).Encode(failure) // The daemon notices a missing reply.
}

// The numbers of DRBD's generic netlink family, as in the kernel's drbd_genl.h.
const (
	familyVersion  = 1
	commandConnect = 10

	groupReply = 1
	replyText  = 1

	groupContext    = 2
	contextResource = 2
	contextOwn      = 3
	contextPeer     = 4

	groupNet       = 5
	netSecret      = 1
	netCramHMACAlg = 2
	netVerifyAlg   = 4
	netProtocol    = 6
	netConnectInt  = 7
	netTimeout     = 8
	netPingInt     = 9
	netPingTimeout = 10
	netKOCount     = 13
	netMaxBuffers  = 14

	protocolC = 3

	// headerSize is that of the generic header, and of DRBD's, which has a minor number and a result.
	headerSize = nl.SizeofGenlmsg + 8
	// resultNoError is followed by the codes of errors. Below it are those of a change of state, which
	// are positive for a success.
	resultNoError = 101
)

// payload returns the message without netlink's own header.
func (r connectRequest) payload() []byte {
	target := nl.NewRtAttr(groupContext|unix.NLA_F_NESTED, nil)
	target.AddRtAttr(contextResource, nl.ZeroTerminated(r.Resource))
	target.AddRtAttr(contextOwn, socketAddress(r.Own))
	target.AddRtAttr(contextPeer, socketAddress(r.Peer))

	options := nl.NewRtAttr(groupNet|unix.NLA_F_NESTED, nil)
	options.AddRtAttr(netSecret, nl.ZeroTerminated(r.Secret))
	options.AddRtAttr(netCramHMACAlg, nl.ZeroTerminated("sha256"))
	options.AddRtAttr(netVerifyAlg, nl.ZeroTerminated("sha256"))
	options.AddRtAttr(netProtocol, nl.Uint32Attr(protocolC))
	options.AddRtAttr(netConnectInt, nl.Uint32Attr(1))   // in seconds
	options.AddRtAttr(netPingInt, nl.Uint32Attr(1))      // in seconds
	options.AddRtAttr(netPingTimeout, nl.Uint32Attr(30)) // in tenths of a second
	options.AddRtAttr(netTimeout, nl.Uint32Attr(30))     // in tenths of a second
	options.AddRtAttr(netKOCount, nl.Uint32Attr(3))
	options.AddRtAttr(netMaxBuffers, nl.Uint32Attr(8000))

	const noMinor = ^uint32(0)
	message := []byte{commandConnect, familyVersion, 0, 0}
	message = binary.NativeEndian.AppendUint32(message, noMinor)
	message = binary.NativeEndian.AppendUint32(message, 0)
	message = append(message, target.Serialize()...)
	return append(message, options.Serialize()...)
}

// socketAddress returns a sockaddr_in or sockaddr_in6. 'drbdsetup disconnect' finds the connection by
// comparing all of its bytes.
func socketAddress(end netip.AddrPort) []byte {
	family, size, offset := unix.AF_INET, unix.SizeofSockaddrInet4, 4
	if end.Addr().Is6() {
		family, size, offset = unix.AF_INET6, unix.SizeofSockaddrInet6, 8
	}
	address := make([]byte, size)
	binary.NativeEndian.PutUint16(address, uint16(family))
	binary.BigEndian.PutUint16(address[2:], end.Port())
	copy(address[offset:], end.Addr().AsSlice())
	return address
}

func (r connectRequest) send() error {
	family, err := netlink.GenlFamilyGet("drbd")
	if err != nil {
		return fmt.Errorf("find DRBD in the kernel: %w", err)
	}
	if family.Version != familyVersion {
		return fmt.Errorf("the kernel's DRBD has version %d of its interface, and volumes support only that of 8.4", family.Version)
	}
	request := nl.NewNetlinkRequest(int(family.ID), 0)
	request.AddRawData(r.payload())
	replies, err := request.Execute(unix.NETLINK_GENERIC, family.ID)
	if err != nil {
		return fmt.Errorf("ask DRBD to connect: %w", err)
	}
	if len(replies) != 1 || len(replies[0]) < headerSize {
		return errors.New("DRBD has sent an incomplete reply")
	}
	result := int32(binary.NativeEndian.Uint32(replies[0][headerSize-4:]))
	if result > 0 && result <= resultNoError {
		return nil
	}
	return fmt.Errorf("DRBD refuses the connection with its code %d%s", result, explanation(replies[0][headerSize:]))
}

// explanation returns the text that some replies have, after a colon.
func explanation(attributes []byte) string {
	groups, _ := nl.ParseRouteAttr(attributes) // The code is reported even without a text.
	for _, group := range groups {
		fields, _ := nl.ParseRouteAttr(group.Value)
		isReply := group.Attr.Type&nl.NLA_TYPE_MASK == groupReply
		if isReply && len(fields) > 0 && fields[0].Attr.Type&nl.NLA_TYPE_MASK == replyText {
			return ": " + unix.ByteSliceToString(fields[0].Value)
		}
	}
	return ""
}
