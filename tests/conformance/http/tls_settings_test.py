#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""What OpenSSL's s_client and the server agree on, for each thing that a client may offer, and what nginx does.

    tls_settings_test.py SERVER_PROGRAM
    tls_settings_test.py SERVER_PROGRAM --table     # the differences, as a table for tests/conformance/http/README.md
"""

import os
import re
import sys
import tempfile

import servers

ANY_LEVEL = "ALL:@SECLEVEL=0"
REQUEST = "GET /hello HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n"
REFUSED = "refused"

# What the client offers, the options that say so, our outcome, nginx's (1.22, with TLS 1.3 turned on).
OFFERS = [
    ("TLS 1.3", ["-tls1_3"], "TLSv1.3", "TLSv1.3"),
    ("TLS 1.2", ["-tls1_2"], "TLSv1.2", "TLSv1.2"),
    ("TLS 1.1", ["-tls1_1", "-cipher", ANY_LEVEL], REFUSED, REFUSED),
    ("TLS 1.0", ["-tls1", "-cipher", ANY_LEVEL], REFUSED, REFUSED),
    ("a cipher in CBC mode", ["-tls1_2", "-cipher", "ECDHE-ECDSA-AES256-SHA384"], REFUSED, "TLSv1.2"),
    ("a cipher with SHA-1", ["-tls1_2", "-cipher", "ECDHE-ECDSA-AES128-SHA"], REFUSED, "TLSv1.2"),
    ("a cipher with a short tag", ["-tls1_2", "-cipher", "ECDHE-ECDSA-AES256-CCM8:@SECLEVEL=0"], REFUSED, "TLSv1.2"),
    ("ChaCha20 first", ["-tls1_2", "-cipher", "ECDHE-ECDSA-CHACHA20-POLY1305:ECDHE-ECDSA-AES256-GCM-SHA384"],
     "TLSv1.2 CHACHA20", "TLSv1.2 CHACHA20"),
    ("X25519", ["-groups", "X25519"], "TLSv1.3", "TLSv1.3"),
    ("P-256", ["-groups", "P-256"], "TLSv1.3", "TLSv1.3"),
    ("P-521", ["-groups", "P-521"], REFUSED, "TLSv1.3"),
    ("h2 and http/1.1", ["-alpn", "h2,http/1.1"], "TLSv1.3 h2", "TLSv1.3 h2"),
    ("http/1.1", ["-alpn", "http/1.1"], "TLSv1.3 http/1.1", "TLSv1.3 http/1.1"),
    ("a protocol that nobody knows", ["-alpn", "ftp"], REFUSED, REFUSED),
    ("compression", ["-tls1_2", "-comp"], "TLSv1.2", "TLSv1.2"),
    ("a version lower than it could", ["-tls1_2", "-fallback_scsv"], REFUSED, REFUSED),
    ("a session of TLS 1.2 again", ["-tls1_2", "-sess_in"], "TLSv1.2 resumed", "TLSv1.2 resumed"),
    ("a session of TLS 1.3 again", ["-tls1_3", "-sess_in"], "TLSv1.3 resumed", "TLSv1.3 resumed"),
    ("another handshake", ["-tls1_2", "-renegotiate"], "TLSv1.2 once", "TLSv1.2 once"),
]


def connect(port, *options, text=""):
    return servers.run("openssl", "s_client", "-connect", f"127.0.0.1:{port}", *options, text=text, fails=None)


def outcome(port, options, folder):
    """What was agreed on: the version, and what the case is about."""
    text = REQUEST
    if "-sess_in" in options:
        connect(port, options[0], "-ign_eof", "-sess_out", folder / "session", text=REQUEST)
        options = [*options, folder / "session"]
    if "-renegotiate" in options:
        options, text = options[:1], "R\n"
    report = connect(port, *options, *(["-ign_eof"] if text == REQUEST else []), text=text)
    agreed = re.search(r"(New|Reused), TLS\S+, Cipher is (\S+)", report)
    if agreed is None:
        return REFUSED
    assert "Compression: NONE" in report, report
    # Beside the cipher stands the version that it came with, not the one that is spoken.
    words = ["TLSv1.3" if agreed[2].startswith("TLS_") else "TLSv1.2"]
    words += ["CHACHA20"] if "CHACHA20" in agreed[2] else []
    words += re.findall(r"ALPN protocol: (\S+)", report)
    words += ["resumed"] if agreed[1] == "Reused" else []
    words += ["once"] if "no renegotiation" in report else []
    return " ".join(words)


def main():
    reason = servers.missing("openssl")
    if reason:
        print(reason)
        return servers.SKIPPED
    with tempfile.TemporaryDirectory(prefix="tls-settings-") as name:
        folder = servers.make_files(name)
        # What the machine's settings of OpenSSL allow is not what the servers do.
        os.environ["OPENSSL_CONF"] = os.devnull
        return servers.compare(sys.argv[1], folder, OFFERS,
                               lambda server, options: outcome(server.tls_port, options, folder))


if __name__ == "__main__":
    sys.exit(main())
