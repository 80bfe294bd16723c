# SPDX-License-Identifier: Apache-2.0
"""`skerry gateway` behind nginx and HAProxy, called by curl and h2load, in front of Node.js and Python services."""

import http.server
import json
import pathlib
import subprocess

import proxies
import running
from proxies import address_of, port_of

# A second loopback address tells the client from the load balancer.
CLIENT = "127.0.0.2"


def run(*command: str) -> str:
    return subprocess.run(command, stdout=subprocess.PIPE, text=True, timeout=running.LIMIT_SECONDS, check=True).stdout


def curl(*arguments: str) -> str:
    return run("curl", "-q", "--silent", "--show-error", "--noproxy", "*", *arguments)


class ForwardedFor(http.server.BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        self.send_response_only(200)
        self.end_headers()
        self.wfile.write(f"{self.headers['x-forwarded-for']} {self.headers['x-forwarded-proto']}".encode())


class ProxyProtocol(proxies.GatewayCase):
    def setUp(self) -> None:
        super().setUp()
        self.settings = f"""
            proxy_protocol: {{from: [127.0.0.1]}}
            routes: [{{path_prefix: /, url: "{self.python_service(ForwardedFor)}"}}]
            """

    def test_client_address_passes_nginx_and_haproxy_with_and_without_tls(self) -> None:
        cert, key = self.certificate("gateway")
        for scheme, tls in (("http", ""), ("https", f"tls: {{cert: {cert}, key: {key}}}")):
            gateway = address_of(self.gateway(self.settings + tls))
            balancers = {
                "nginx": self.nginx(
                    f"stream {{ server {{ listen @ADDRESS@; proxy_pass {gateway}; proxy_protocol on; }} }}"),
                "HAProxy v1": self.haproxy(f"server gateway {gateway} send-proxy"),
                "HAProxy v2": self.haproxy(f"server gateway {gateway} send-proxy-v2 proxy-v2-options crc32c"),
            }
            for name, balancer in balancers.items():
                for version in ("--http1.1", "--http2-prior-knowledge"):
                    with self.subTest(name, scheme=scheme, version=version):
                        seen = curl(version, "--interface", CLIENT, "--cacert", cert,
                                    "-H", "x-forwarded-for: 192.0.2.1", f"{scheme}://{address_of(balancer)}/")
                        self.assertEqual(seen, f"{CLIENT} {scheme}")

    def test_haproxy_health_check_passes(self) -> None:
        gateway = address_of(self.gateway(self.settings))
        haproxy = self.haproxy("option httpchk GET /", "option log-health-checks",
                               f"server gateway {gateway} send-proxy-v2 check")
        haproxy.wait_for("Layer7 check passed")

    def test_only_trusted_peers_may_and_must_send_the_header(self) -> None:
        gateway = self.gateway(self.settings)
        self.assertEqual(curl("--interface", CLIENT, gateway.url), f"{CLIENT} http")
        self.assertIn("HTTP/1.1 400", curl("-i", "--interface", CLIENT, "--haproxy-protocol", gateway.url))
        self.assertRaises(subprocess.CalledProcessError, curl, gateway.url)
        self.assertIn("\nproxy_protocol_errors_total 1\n", curl(gateway.admin + "/metrics"))


class BeforeNode(proxies.GatewayCase):
    def setUp(self) -> None:
        super().setUp()
        node = self.start("node", str(pathlib.Path(__file__).resolve().with_name("service.mjs")))
        url = node.wait_for(r"listening on (\S+)\n")[1]
        self.routes = f'routes: [{{path_prefix: /, url: "{url}"}}]\n'

    def test_sni_selects_the_certificate_and_client_certificates_bypass_the_cache(self) -> None:
        certs = {name: self.certificate(name)[0] for name in ("a.localhost", "b.localhost")}
        client_cert, client_key = self.certificate("client")
        port = port_of(self.gateway(self.routes + """
defaults: {cache: true}
tls:
  cert: a.localhost.crt
  key: a.localhost.key
  certificates: [{cert: b.localhost.crt, key: b.localhost.key}]
  client_ca: client.crt
  client_cert_optional: true"""))
        for name, cert in certs.items():
            request = ("-i", "--cacert", cert, "--resolve", f"{name}:{port}:127.0.0.1", f"https://{name}:{port}/")
            self.assertRegex(curl(*request), "(?s)^HTTP/2 200.*fwd=uri-miss; stored")
            self.assertIn("fwd=bypass", curl("--cert", client_cert, "--key", client_key, *request))

    def test_curl_receives_early_hints(self) -> None:
        url = self.gateway(self.routes).url + "/hinted"
        for version in ("--http1.1", "--http2-prior-knowledge"):
            self.assertRegex(curl("-i", version, url), r"^HTTP/\S+ 103.*\nlink: </app.css>.*\n\nHTTP/\S+ 200")
        self.assertRegex(curl("-i", "--http1.0", url), "^HTTP/1.1 200")

    def test_curl_decodes_every_encoding_of_streamed_and_cached_responses(self) -> None:
        url = self.gateway(self.routes + "defaults: {compression: true, cache: true}").url
        for encoding in ("gzip", "br", "zstd"):
            for header in ("cache-control: no-store", "cache-control:"):
                response = curl("-i", "--compressed", "-H", f"accept-encoding: {encoding}", "-H", header, url)
                self.assertIn(f"content-encoding: {encoding}\n", response)
                self.assertEqual(response.count("<p>the same words again</p>\n"), 200)
        self.assertNotIn("content-encoding", curl("-i", url))

    def test_h2load_causes_one_render_and_one_log_line_per_request(self) -> None:
        gateway = self.gateway(self.routes + """
defaults: {cache: {max_wait: 1m}}
access_log: {path: access.json, format: ecs, max_size: 64KiB, max_files: 50}""")
        for protocol in ("--h1", "-m10"):
            self.assertIn("500 2xx", run("h2load", protocol, "-n500", "-c10", gateway.url + "/"))
        self.assertIn("<p>render 2</p>", curl(gateway.url + "/other"))
        self.assertEqual(gateway.stop(), 0)
        files = list(self.folder.glob("access.json*"))
        self.assertLessEqual(max(file.stat().st_size for file in files), 64 * 1024)
        lines = [json.loads(line) for file in files for line in file.read_text().splitlines()]
        self.assertEqual([line["http.response.status_code"] for line in lines], [200] * 1001)

    def test_combined_log_on_standard_output_names_the_client_behind_nginx(self) -> None:
        gateway = self.gateway(self.routes + "trusted_proxies: [127.0.0.1]\naccess_log: {format: combined}")
        nginx = self.nginx(f"""http {{ {proxies.NGINX_HTTP_PATHS} server {{ listen @ADDRESS@; location / {{
            proxy_pass {gateway.url}; proxy_set_header X-Forwarded-For $proxy_add_x_forwarded_for; }} }} }}""")
        page = curl("--interface", CLIENT, nginx.url + "/page?code=secret")
        gateway.wait_for(rf'(?m)^{CLIENT} - - \[.+ \+0000\] "GET /page HTTP/1.0" 200 {len(page)} "-" "curl/\S+"$')


if __name__ == "__main__":
    proxies.main("curl", "h2load", "haproxy", "nginx", "node", "openssl", proxies.NGINX_STREAM_MODULE)
