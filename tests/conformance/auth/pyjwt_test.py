# SPDX-License-Identifier: Apache-2.0
"""PyJWT's tokens and keys at the gateway, and Skerry's in PyJWT."""

import concurrent.futures
import hmac
import json
import secrets
import subprocess
import time
from typing import Any

import jwt
import proxies
import running
from cryptography.hazmat.primitives.asymmetric import ec, ed25519, rsa
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat, PublicFormat
from services import Echo
from standalone import binary

RSA = rsa.generate_private_key(65537, 2048)
RSA_PEM = RSA.public_key().public_bytes(Encoding.PEM, PublicFormat.SubjectPublicKeyInfo)
KEYS: dict[str, Any] = {f"{kind}{bits}": RSA for kind in ("RS", "PS") for bits in (256, 384, 512)} | {
    "ES256": ec.generate_private_key(ec.SECP256R1()), "ES384": ec.generate_private_key(ec.SECP384R1()),
    "ES512": ec.generate_private_key(ec.SECP521R1()), "EdDSA": ed25519.Ed25519PrivateKey.generate()}
SECRET = secrets.token_hex(32)
HMACS = ("HS256", "HS384", "HS512")


def public_jwk(key: Any, algorithm: str, kid: str) -> dict[str, Any]:
    text = jwt.algorithms.get_default_algorithms()[algorithm].to_jwk(key.public_key())
    return json.loads(text) | {"kid": kid, "alg": algorithm}


def sign(key: Any = RSA, algorithm: str = "RS256", header: dict[str, Any] | None = None, **claims: Any) -> str:
    standard = {"iss": "pyjwt", "aud": "shop", "sub": "user-1", "exp": time.time() + 3600}
    return jwt.encode(standard | claims, key, algorithm, header or {"kid": algorithm})


class PyJwt(proxies.GatewayCase):
    def setUp(self) -> None:
        super().setUp()
        jwks = self.jwks = {"keys": [public_jwk(key, name, name) for name, key in KEYS.items()]}

        class Keys(Echo):
            def document(self) -> object:
                return jwks

        (self.folder / "public.pem").write_bytes(RSA_PEM)
        sources = {"jwks": {"jwks_url": self.python_service(Keys), "min_refresh_interval": "20ms"},
                   "pem": {"public_keys": ["file:public.pem"]}, "secret": {"secret": SECRET}}
        providers = {name: {"jwt": {"issuer": "pyjwt", "audience": "shop"} | source, "timeout": "60s"}
                     for name, source in sources.items()}
        echo = self.python_service(Echo)
        routes = [{"path": f"/{name}", "url": echo, "auth": name} for name in sources]
        self.front = self.gateway(json.dumps({"auth": providers, "routes": routes}))

    def call(self, token: str, path: str = "/jwks") -> running.Answer:
        return self.front.get(path, authorization=f"Bearer {token}")

    def test_the_gateway_accepts_every_algorithm(self) -> None:
        cases = [(sign(key, name), "/jwks") for name, key in KEYS.items()] + [(sign(RSA, "PS384"), "/pem")]
        for token, path in cases + [(sign(SECRET, name), "/secret") for name in HMACS]:
            answer = self.call(token, path)
            self.assertEqual(answer.json.get("x-skerry-auth-subject"), "user-1", jwt.get_unverified_header(token))

    def test_pyjwt_accepts_every_algorithm(self) -> None:
        pems = {name: key.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption()).decode()
                for name, key in KEYS.items()}
        for name, text in (pems | dict.fromkeys(HMACS, SECRET)).items():
            token, jwks = subprocess.check_output([binary("auth_signer"), name], input=text, text=True).splitlines()
            key = SECRET if name in HMACS else jwt.PyJWKSet.from_json(jwks)[jwt.get_unverified_header(token)["kid"]].key
            self.assertEqual(jwt.decode(token, key, [name], issuer="skerry", audience="shop")["sub"], "user-1")

    def test_bad_tokens_get_the_standard_error_and_are_never_quoted(self) -> None:
        foreign = ec.generate_private_key(ec.SECP256R1())
        text = sign(SECRET, "HS256", {"kid": "RS256"}).rpartition(".")[0]
        confused = f"{text}.{jwt.utils.base64url_encode(hmac.digest(RSA_PEM, text.encode(), 'sha256')).decode()}"
        cases = [(sign(exp=1), "expired"), (sign(nbf=time.time() + 3000), "not valid yet"),
                 (sign(iss="other"), "another issuer"), (sign(aud="other"), "another audience"),
                 (sign(None, "none"), "algorithm"), (sign(padding="x" * 13_000), "larger"),
                 (confused, "trusted key"), (sign(foreign, "ES256"), "trusted key"),
                 (sign(foreign, "ES256", {"kid": "own", "jwk": public_jwk(foreign, "ES256", "own")}), "trusted key")]
        for token, problem in cases:
            for path in ("/jwks", "/pem", "/secret"):
                answer = self.call(token, path)
                self.assertEqual((answer.status, answer.error["code"]), (401, "UNAUTHENTICATED"), problem)
                self.assertIn(problem, answer.error["message"])
                self.assertNotIn(b"eyJ", answer.body)
        self.assertEqual(self.call(sign(RSA, "PS256", {"kid": "RS256"})).status, 401)
        metrics = running.request(self.front.admin, "GET", "/metrics").body.decode()
        self.assertRegex(metrics, rf'gateway_auth_failures_total{{.*"/pem".*}} {len(cases)}\n')
        self.assertEqual(self.front.stop(), 0)
        self.assertNotRegex(self.front.output(), f"eyJ|{SECRET}")

    def test_no_request_fails_while_keys_rotate(self) -> None:
        first = previous = sign(KEYS["EdDSA"], "EdDSA")
        with concurrent.futures.ThreadPoolExecutor(4) as pool:
            for kid in "abcde":
                key = ed25519.Ed25519PrivateKey.generate()
                self.jwks["keys"] = [self.jwks["keys"][-1], public_jwk(key, "EdDSA", kid)]
                current = sign(key, "EdDSA", {"kid": kid})
                self.assertEqual({answer.status for answer in pool.map(self.call, [previous, current] * 20)}, {200})
                previous = current
        self.assertEqual(self.call(first).status, 401)


if __name__ == "__main__":
    proxies.main()
