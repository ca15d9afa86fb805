"""Mail servers, Slack, Teams, PagerDuty, a webhook and a proxy on loopback, until standard input ends.

Prints its ports as JSON. In the working folder, it adds a line to `NAME.got` for each message that a service accepts. A
service first uses up the refusals in `NAME.refuse`, a JSON list of [status, headers, body].
"""

import asyncio
import base64
import email
import email.policy
import hmac
import json
import logging
import ssl
import sys
import time
import warnings
from pathlib import Path
from typing import Any

from aiosmtpd.smtp import SMTP, AuthResult, Envelope, LoginPassword, Session

Answer = tuple[int, dict[str, str], str]
PATHS = {
    "/services/T0/B0/slack-token": "slack",
    "/workflows/1/triggers/manual/paths/invoke?sp=%2Ftriggers&sig=x": "teams",
    "/v2/enqueue": "pagerduty",
    "/hook": "webhook",
}
paused_until: dict[str, float] = {}


def accept(name: str, message: object) -> None:
    with open(f"{name}.got", "a", encoding="utf-8") as file:
        print(json.dumps(message), file=file)


def refusal(name: str) -> Answer | None:
    if time.monotonic() < paused_until.get(name, 0):
        accept("early", name)
        return 429, {}, "rate_limited"
    file = Path(f"{name}.refuse")
    answers = json.loads(file.read_text()) if file.exists() else []
    if not answers:
        return None
    file.write_text(json.dumps(answers[1:]))
    status, headers, body = answers[0]
    if headers.get("Retry-After", "").isdigit():
        paused_until[name] = time.monotonic() + int(headers["Retry-After"])
    return status, headers, body


def pagerduty(event: dict[str, Any]) -> Answer:
    payload = event.get("payload", {})
    is_trigger = (
        event.get("event_action") == "trigger"
        and 0 < len(payload.get("summary", "")) <= 1024
        and payload.get("source")
        and payload.get("severity") in ("critical", "error", "warning", "info")
    )
    rules = {
        "'routing_key' must have 32 characters": len(event.get("routing_key", "")) == 32,
        "'dedup_key' is invalid": 0 < len(event.get("dedup_key", "")) <= 255,
        "'payload' is invalid": is_trigger or event.get("event_action") == "resolve",
    }
    if errors := [error for error, holds in rules.items() if not holds]:
        return 400, {}, json.dumps({"status": "invalid event", "message": "Event object is invalid", "errors": errors})
    return 202, {}, json.dumps({"status": "success", "message": "Event processed", "dedup_key": event["dedup_key"]})


def post(path: str, headers: dict[str, str], body: bytes) -> Answer:
    name = PATHS.get(path)
    if name is None:
        return 404, {}, f"Cannot POST {path}"
    if refused := refusal(name):
        return refused
    if headers.get("content-type") != "application/json":
        return 400, {}, "invalid_payload"
    message = json.loads(body)
    answer: Answer
    if name == "pagerduty":
        answer = pagerduty(message)
    elif name == "teams":
        # a workflow answers before it reads
        answer = 202, {}, ""
        message["authorization"] = headers.get("authorization")
    elif name == "slack":
        answer = (200, {}, "ok") if message.get("text") else (400, {}, "no_text")
    else:
        signed = headers.get("x-refloat-signature") == "sha256=" + hmac.digest(b"hook-key", body, "sha256").hex()
        answer = (200, {}, "") if signed else (401, {}, "bad signature")
    if answer[0] < 300:
        accept(name, message)
    return answer


async def copy(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    while data := await reader.read(65536):
        writer.write(data)
    writer.close()


async def http(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    first, *lines = (await reader.readuntil(b"\r\n\r\n")).decode().strip().split("\r\n")
    method, target, _ = first.split()
    headers = {name.lower(): value for name, value in (line.split(": ", 1) for line in lines)}
    if method == "POST":
        status, more, body = post(target, headers, await reader.readexactly(int(headers["content-length"])))
    elif headers.get("proxy-authorization") != "Basic " + base64.b64encode(b"me:p@ss+word").decode():
        status, more, body = 407, {}, ""
    else:
        accept("proxy", first)
        far_reader, far_writer = await asyncio.open_connection("127.0.0.1", int(target.split(":")[1]))
        writer.write(b"HTTP/1.1 200 Connection established\r\n\r\n")
        await asyncio.gather(copy(reader, far_writer), copy(far_reader, writer))
        return
    head = "".join(f"{name}: {value}\r\n" for name, value in more.items())
    writer.write(f"HTTP/1.1 {status} \r\n{head}Content-Length: {len(body.encode())}\r\n\r\n{body}".encode())
    writer.close()


class Inbox:
    async def handle_RCPT(self, _server: SMTP, _session: Session, envelope: Envelope, to: str, _: list[str]) -> str:
        if refused := refusal(to):
            return f"{refused[0]} {refused[2]}"
        envelope.rcpt_tos.append(to)
        return "250 OK"

    async def handle_DATA(self, _server: SMTP, session: Session, envelope: Envelope) -> str:
        if refused := refusal("mail"):
            return f"{refused[0]} {refused[2]}"
        mail = email.message_from_bytes(envelope.content, policy=email.policy.default)
        text = mail.get_content().replace("\r\n", "\n").strip()
        about = {"recipients": envelope.rcpt_tos, "login": bool(session.authenticated), "hello": session.host_name}
        accept("mail", {**mail, "text": text, **about})
        return "250 OK"


def login(_server: SMTP, _session: Session, _envelope: Envelope, _mechanism: str, data: LoginPassword) -> AuthResult:
    return AuthResult(success=(data.login, data.password) == (b"refloat", b"mail-password"), handled=False)


def smtp(**options: Any) -> SMTP:
    return SMTP(Inbox(), hostname="localhost", authenticator=login, **options)


async def main(certificates: str) -> None:
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(f"{certificates}/server.pem", f"{certificates}/server.key")
    serve, here = asyncio.get_running_loop().create_server, ("127.0.0.1", 0)
    servers = {
        "$PLAIN_HTTP": await asyncio.start_server(http, *here),
        "$HTTPS": await asyncio.start_server(http, *here, ssl=tls),
        "$PLAIN_SMTP": await serve(smtp, *here),
        "$STARTTLS": await serve(lambda: smtp(tls_context=tls, require_starttls=True, auth_required=True), *here),
        "$SMTPS": await serve(lambda: smtp(auth_require_tls=False), *here, ssl=tls),
    }
    print(json.dumps({name: server.sockets[0].getsockname()[1] for name, server in servers.items()}), flush=True)
    await asyncio.to_thread(sys.stdin.read)


# clients that refuse a certificate are part of the tests
logging.getLogger("mail.log").disabled = True
warnings.simplefilter("ignore")
asyncio.run(main(sys.argv[1]))
