# SPDX-License-Identifier: Apache-2.0
"""The gateway with oidc-provider: discovery, access tokens, introspection, and a login in Chromium."""

import base64
import json
import secrets
import urllib.parse

import chromium
import proxies
import running
from fetch import FETCHED, SOURCE
from services import Echo

SECRET = "needs:encoding+" + secrets.token_hex(16)


class OidcProvider(proxies.GatewayCase):
    def setUp(self) -> None:
        super().setUp()
        port = running.free_ports(1)[0]
        # For the browser, localhost and the provider's 127.0.0.1 are different sites, as in production.
        self.site = f"http://localhost:{port}"
        self.provider = self.start("node", str(SOURCE / "provider.mjs"), self.site, SECRET,
                                   NODE_PATH=str(FETCHED / "node_modules"))
        self.issuer = self.provider.wait_for(r"issuer (http\S+)\n")[1]
        client = {"client_id": "gateway", "client_secret": SECRET}
        login = {"issuer": self.issuer, "redirect_url": f"{self.site}/oauth2/callback", "userinfo": True,
                 "cookie_secret": secrets.token_hex(32), "post_logout_url": f"{self.site}/goodbye",
                 "roles_claim": "groups"}
        introspection = {"url": f"{self.issuer}/token/introspection", "audience": "shop", "cache_ttl": "50ms"}
        providers = {"jwt": {"jwt": {"issuer": self.issuer, "audience": "shop"}},
                     "opaque": {"introspection": client | introspection},
                     "web": {"oidc": client | login, "forward_claims": ["email"]},
                     "app": {"oidc": client | {
                         "client_id": "refreshing", "client_auth": "client_secret_post", "issuer": self.issuer,
                         "redirect_url": f"{self.site}/app/callback", "logout_path": "/app/logout", "refresh": True,
                         "cookie_secret": secrets.token_hex(32), "pass_access_token": True, "logout_hint": True}}}
        routes = [{"path": "/api", "auth": {"any_of": ["jwt", "opaque"]}, "allow": {"scopes": ["read"]}},
                  {"path": "/account", "auth": "web", "allow": {"roles": ["staff"]}}, {"path": "/goodbye"},
                  {"path": "/app", "auth": "app"}]
        echo = self.python_service(Echo)
        path = self.folder / "skerry.yaml"
        path.write_text(json.dumps({"gateway": {
            "auth": {name: settings | {"timeout": "60s"} for name, settings in providers.items()},
            "routes": [route | {"url": echo} for route in routes]}}))
        self.front = self.server("gateway", str(path), "--drain-delay", "0s", listen=f"127.0.0.1:{port}")

    def post(self, path: str, **form: str) -> running.Answer:
        basic = base64.b64encode(f"gateway:{urllib.parse.quote(SECRET)}".encode()).decode()
        headers = {"authorization": f"Basic {basic}", "content-type": "application/x-www-form-urlencoded"}
        answer = running.request(self.issuer, "POST", path, urllib.parse.urlencode(form), headers)
        self.assertEqual(answer.status, 200, answer.body)
        return answer

    def token(self, kind: str, scope: str = "read") -> str:
        return self.post("/token", grant_type="client_credentials", resource=f"urn:{kind}",
                         scope=scope).json["access_token"]

    def call(self, token: str) -> running.Answer:
        return self.front.get("/api", authorization=f"Bearer {token}")

    def test_access_tokens_revocation_and_an_outage(self) -> None:
        for kind in ("jwt", "opaque"):
            token = self.token(kind)
            seen = self.call(token).json
            self.assertEqual([seen.get(f"x-skerry-auth-{name}") for name in ("provider", "subject", "scopes")],
                             [kind, "gateway", "read"], seen)
            self.assertEqual(self.call(self.token(kind, "write")).status, 403)
            self.assertEqual(self.call(token[:-4] + "AAAA").status, 401)
        self.post("/token/revocation", token=token)
        running.wait_until("the revoked token is refused", lambda: self.call(token).status == 401)

        signed, opaque = self.token("jwt"), self.token("opaque")
        self.provider.close()
        self.assertEqual(self.call(signed).status, 200)
        answer = self.call(opaque)
        self.assertEqual((answer.status, answer.error["code"]), (503, "UNAVAILABLE"))
        self.assertEqual(self.front.stop(), 0)
        self.assertIn("a call to the identity provider failed", self.front.output())
        self.assertNotRegex(self.front.output(), f"eyJ|{opaque}|{SECRET[-32:]}")

    def sign_in(self, browser: chromium.Browser, target: str) -> chromium.Page:
        page = browser.open(self.site + target)
        for field in ("login", "password"):
            page.click(f"[name={field}]")
            page.insert("user-1")
        page.click("[type=submit]")
        page.wait_for_text("Authorize")
        page.click("[type=submit]")
        page.wait_for_text('"x-skerry-auth-subject": "user-1"')
        return page

    def test_parallel_requests_keep_a_session_whose_refresh_tokens_rotate(self) -> None:
        tokens = ("Promise.all(Array.from({length: 6}, (_, i) => fetch('/app?' + i, {cache: 'no-store'})"
                  ".then(response => response.json()).then(seen => seen.authorization ?? null)))")
        with chromium.Browser(chromium.program()) as browser:
            page = self.sign_in(browser, "/app")
            seen: set[str | None] = set()
            running.wait_until("three refreshes", lambda: seen.update(page.evaluate(tokens)) or len(seen) > 3)
            self.assertNotIn(None, seen)
            page.go_to(f"{self.site}/app/logout")
            self.assertIn("id_token_hint=", page.evaluate("location.search"))
            page.click("[name=logout]")
            page.wait_for_text("Sign-out Success")

    def test_a_browser_signs_in_and_out(self) -> None:
        post = "fetch('/account', {method: 'POST'}).then(response => response.status)"
        with chromium.Browser(chromium.program()) as browser:
            page = self.sign_in(browser, "/account?tab=orders")
            self.assertEqual(page.evaluate("location.href"), f"{self.site}/account?tab=orders")
            seen = json.loads(page.text())
            self.assertEqual(seen["x-skerry-auth-claims"], "email=user-1%40shop.example")
            self.assertNotIn("cookie", seen)
            self.assertEqual(page.evaluate("document.cookie"), "")
            self.assertEqual(page.evaluate(post), 200)

            page.go_to(f"{self.site}/oauth2/logout")
            page.click("[name=logout]")
            page.wait_for_text("x-request-id")
            self.assertEqual(page.evaluate("location.pathname"), "/goodbye")
            self.assertEqual(page.evaluate(post), 401)
            page.go_to(f"{self.site}/account")
            page.wait_for("the login form", lambda: page.texts("[name=password]"))


if __name__ == "__main__":
    proxies.main("node", chromium.program() or "chromium", str(FETCHED / "node_modules/oidc-provider/package.json"))
