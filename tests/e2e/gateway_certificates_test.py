# SPDX-License-Identifier: Apache-2.0
"""Which certificate the gateway serves to OpenSSL's client, and whose certificates it accepts."""

import json
import re
import subprocess

from running import main
from standalone import Standalone

EC = ("ec", "-pkeyopt", "ec_paramgen_curve:P-256")
RSA = ("rsa:2048",)


class Certificates(Standalone):
    def issue(self, name, *, issuer=None, host=None, key=EC):
        """Writes NAME.crt and NAME.key. Without a host, it is a CA."""
        signer = ["-CA", f"{issuer}.crt", "-CAkey", f"{issuer}.key"] if issuer else []
        leaf = ["-addext", f"subjectAltName=DNS:{host}", "-addext", "basicConstraints=CA:FALSE"] if host else []
        subprocess.run(["openssl", "req", "-x509", "-newkey", *key, "-nodes", "-days", "2", "-subj", f"/CN={name}",
                        "-keyout", f"{name}.key", "-out", f"{name}.crt", *signer, *leaf],
                       cwd=self.folder, check=True, capture_output=True)
        return {"cert": f"{name}.crt", "key": f"{name}.key"}

    def gateway(self, name, section):
        file = self.folder / f"{name}.yaml"
        routes = [{"path_prefix": "/", "respond": {"body": "welcome"}}]
        file.write_text(json.dumps({"gateway": {"routes": routes} | section}))
        return self.server("gateway", str(file))

    def visit(self, gateway, *options):
        return subprocess.run(["openssl", "s_client", "-connect", gateway.url.removeprefix("http://"), "-ign_eof",
                               *options], input="GET / HTTP/1.1\r\nhost: h\r\nconnection: close\r\n\r\n",
                              cwd=self.folder, capture_output=True, text=True, timeout=30, check=False).stdout

    def test_the_exact_name_wins_and_the_client_gets_a_key_that_it_can_verify(self):
        self.issue("root")
        default = self.issue("wildcard", issuer="root", host="*.x.test")
        others = [self.issue(name, issuer="root", host="api.x.test", key=key)
                  for name, key in (("ec", EC), ("later", EC), ("rsa", RSA))]
        gateway = self.gateway("front", {"tls": default | {"certificates": others}})
        for host, options, expected in [("www.x.test", [], "wildcard"), ("api.x.test", [], "ec"),
                                        ("api.x.test", ["-sigalgs", "rsa_pss_rsae_sha256"], "rsa"),
                                        ("api.x.test", ["-tls1_2", "-cipher", "ECDHE-RSA-AES128-GCM-SHA256"], "rsa")]:
            output = self.visit(gateway, "-servername", host, *options)
            self.assertEqual(re.findall(r"^subject=CN ?= ?(\w+)", output, re.MULTILINE), [expected], output)
            self.assertIn("welcome", output)

    def test_an_intermediate_is_trusted_without_the_others_of_its_root(self):
        self.issue("root")
        for name in ("ours", "theirs"):
            self.issue(name, issuer="root")
        server, friend = (self.issue(name, issuer="ours", host="localhost") for name in ("server", "friend"))
        self.issue("stranger", issuer="theirs", host="localhost")
        back = self.gateway("back", {"tls": server | {"client_ca": "ours.crt"}})
        for _ in range(3):
            self.assertNotIn("welcome", self.visit(back, "-cert", "stranger.crt", "-key", "stranger.key",
                                                   "-cert_chain", "theirs.crt"))
        self.assertIn("welcome", self.visit(back, "-cert", "friend.crt", "-key", "friend.key"))

        url = back.url.replace("http://127.0.0.1", "https://localhost")
        front = self.gateway("front", {"routes": [
            {"path_prefix": f"/{ca}", "url": url, "upstream_tls": friend | {"ca": f"{ca}.crt"}}
            for ca in ("ours", "theirs")]})
        self.assertEqual((front.get("/ours").body, front.get("/theirs").status), (b"welcome", 503))
        self.assertEqual(back.stop(), 0)
        refusals = [line for line in back.output().splitlines() if "refused a TLS client" in line]
        self.assertIn(len(refusals), (1, 2), "three in a row share a line, or two if the interval ends between them")
        self.assertIn("unable to get local issuer certificate", refusals[0])


if __name__ == "__main__":
    main()
