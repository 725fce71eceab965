"""Fails unless the copy's names, ports and certificates are as the guide says."""

import os
import pathlib
import smtplib
import socket
import ssl
import urllib.request


def resolves(name: str) -> bool:
    try:
        return bool(socket.getaddrinfo(name, 80))
    except socket.gaierror:
        return False


def get(url: str, context: ssl.SSLContext | None = None) -> tuple[int, str]:
    with urllib.request.urlopen(url, context=context, timeout=30) as response:
        return response.status, response.read().decode()


assert socket.gethostbyname("queue.shop.example") == socket.gethostbyname("queue")
assert socket.gethostbyname("one.example") != socket.gethostbyname("two.example")
for name in ["absent", "absent.shop.example", "unknown"]:
    assert not resolves(name), name

for url in ["http://any.example", "https://any.example", "http://any.example:4711", "https://any.example:4712"]:
    assert '"id"' in get(url)[1], url
status, body = get("https://rates.example/eur")
assert status == 202
assert body.startswith("rate out")

bundle = os.environ["REQUESTS_CA_BUNDLE"]
assert pathlib.Path("/probe/own.pem").read_text() in pathlib.Path(bundle).read_text()
strict = ssl.create_default_context(cafile=bundle)
strict.verify_flags |= ssl.VERIFY_X509_STRICT
assert get("https://any.example", strict)[0] == 200
try:
    get("https://pinned.example", ssl.create_default_context(cafile="/probe/own.pem"))
    raise AssertionError("the certificate is trusted without its authority")
except OSError as error:
    print(error)

with smtplib.SMTP("mail.example", 587) as mail:
    mail.starttls(context=strict)
    mail.login("shop", "any")
    mail.sendmail("shop@example.org", "customer@example.org", "Subject: hello\r\n\r\nHello")
with smtplib.SMTP_SSL("mail.example", context=strict) as mail:
    mail.sendmail("shop@example.org", "customer@example.org", "Subject: hello\r\n\r\nHello")
print("all probes passed")
