"""Three mail servers that want a login: by STARTTLS and PLAIN, by TLS and LOGIN, and in the clear. Prints their ports."""
import asyncio
import ssl
import sys

from aiosmtpd.smtp import SMTP, AuthResult


def check(server, session, envelope, mechanism, data):
    return AuthResult(success=(data.login, data.password) == (b"joe", b"right"), handled=False)


async def listen(implicit=None, **options):
    def session():
        return SMTP(object(), hostname="mail", authenticator=check, auth_required=True, **options)

    server = await asyncio.get_running_loop().create_server(session, "127.0.0.1", 0, ssl=implicit)
    print(server.sockets[0].getsockname()[1], flush=True)


async def main():
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(sys.argv[1], sys.argv[2])
    await listen(tls_context=tls)
    await listen(implicit=tls, auth_require_tls=False, auth_exclude_mechanism=["PLAIN"])
    await listen(auth_require_tls=False)
    await asyncio.Future()


asyncio.run(main())
