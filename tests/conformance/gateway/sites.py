# SPDX-License-Identifier: Apache-2.0
"""Five sites that route as well-known programs do, each for nginx and for the gateway.

The rules follow the proxy configurations of Sentry (self-hosted), Lemmy (lemmy-ansible), Mastodon, Plane and
cookiecutter-django. @NAME@ stands for the URL of an upstream.
"""

import dataclasses


@dataclasses.dataclass
class Site:
    nginx: str
    routes: str
    # "METHOD TARGET", then optionally " | header: value". A leading "2 " selects the second listener.
    requests: list[str]
    second_nginx: str = ""


SITES = {
    "sentry": Site(
        nginx=r"""
            location / { proxy_pass @web@; }
            location ~ ^/api/[1-9][0-9]*/ { proxy_pass @ingest@; }
            location /api/store/ { proxy_pass @ingest@; }
            location /api/0/relays/ { proxy_pass @ingest@; }
            location /js-sdk/ { add_header access-control-allow-origin * always; }
            location /_assets/ { proxy_hide_header content-disposition; proxy_pass @web@/_static/dist/; }""",
        routes="""
            - {path_prefix: /, url: '@web@', admin_paths: true}
            - {path_prefix: /api, path_regex: '/api/[1-9][0-9]*/.*', url: '@ingest@'}
            - {path_prefix: /api/store, url: '@ingest@'}
            - {path_prefix: /api/0/relays, url: '@ingest@'}
            - path_prefix: /js-sdk
              files: {root: public/js-sdk}
              response_headers: {set: {access-control-allow-origin: '*'}}
            - path_prefix: /_assets
              url: '@web@'
              rewrite: {prefix: /_static/dist}
              response_headers: {remove: [content-disposition]}""",
        requests=["GET /", "POST /api/12/envelope/?key=1", "GET /api/0/projects/", "GET /api/12", "GET /api/012/x",
                  "POST /api/store/", "POST /api/0/relays/register/", "GET /js-sdk/sdk.js", "GET /js-sdk/none.js",
                  "GET /_assets/app.css?v=1", "GET /health/", "GET /debug/mail/", "GET /API/12/x"]),
    "lemmy": Site(
        nginx=r"""
            location ~ ^/(api|feeds|\.well-known)(/|$) { proxy_pass @api@; }
            location = /.well-known/security.txt { proxy_pass @web@; }
            location / {
              rewrite ^(.+)/$ $1 permanent;
              if ($request_method !~ ^(GET|HEAD)$) { proxy_pass @api@; }
              if ($http_accept ~ (activity|ld)\+json) { proxy_pass @api@; }
              proxy_pass @web@;
            }""",
        routes=r"""
            - {path_prefix: /, methods: [GET], url: '@web@'}
            - {path_prefix: /, methods: [POST, PUT, PATCH, DELETE, OPTIONS], url: '@api@'}
            - {path_prefix: /, match_headers_regex: {accept: '.*(activity|ld)\+json.*'}, url: '@api@'}
            - {path_prefix: /, path_regex: '/(?P<page>.+)/', redirect: {to: '/{page}', status: 301}}
            - {path_prefix: /api, url: '@api@'}
            - {path_prefix: /feeds, url: '@api@'}
            - {path_prefix: /.well-known, url: '@api@'}
            - {path: /.well-known/security.txt, url: '@web@'}""",
        requests=["GET /", "GET /c/news | accept: text/html", "GET /c/news | accept: application/activity+json",
                  'GET /u/a | accept: text/x, application/ld+json; profile="p"', "POST /inbox", "DELETE /x",
                  "GET /c/news/?page=2", "GET /api/v3/site/", "GET /feeds/all.xml", "GET /.well-known/webfinger?r=a",
                  "GET /.well-known/security.txt", "HEAD /c/news"]),
    "mastodon": Site(
        nginx=r"""
            gzip_static on;
            location / { try_files $uri @app; }
            location @app { proxy_pass @socket@; }
            location /packs/ { add_header cache-control max-age=2419200; try_files $uri =404; }
            location /api/v1/streaming { proxy_pass @stream@; }""",
        routes="""
            - {path_prefix: /, files: {root: public}, url: '@socket@'}
            - {path_prefix: /packs, files: {root: public/packs, cache_control: max-age=2419200}}
            - {path_prefix: /api/v1/streaming, url: '@stream@'}""",
        requests=["GET /", "GET /robots.txt", "GET /@someone/1?a=b", "POST /inbox", "GET /health", "GET /js-sdk",
                  "GET /packs/app.js", "GET /packs/app.js | accept-encoding: gzip", "GET /packs/old.js",
                  "GET /robots.txt | range: bytes=1-3", "GET /api/v1/streaming/user?stream=a", "GET /api/v1/apps",
                  "GET /about | x-real-ip: 192.0.2.1"]),
    "plane": Site(
        nginx="""
            location / { proxy_pass @web@; }
            location = /spaces { return 301 /spaces/; }
            location /spaces/ { proxy_pass @stream@; }
            location /api/ { proxy_pass @api@; }
            location ~ ^/metrics(/|$) { proxy_pass @ingest@; }""",
        routes="""
            - {path_prefix: /, url: '@web@'}
            - {path: /spaces, match_slash: true, redirect: {to: /spaces/, status: 301}}
            - {path_prefix: /spaces, url: '@stream@'}
            - {path_prefix: /api, url: '@api@'}
            - {path_prefix: /metrics, url: '@ingest@', admin_paths: true}""",
        requests=["GET /", "GET /spaces", "GET /spaces/", "GET /spaces/issues/1", "GET /spacesuit", "PATCH /api/users/",
                  "POST /metrics", "PUT /metrics/a%20b.png?X-Amz-Signature=1", "GET /ready"]),
    "django": Site(
        nginx="location / { proxy_pass @web@; } location /packs/ { }",
        second_nginx="location / { proxy_pass @api@; }",
        routes="""
            - {path_prefix: /, url: '@web@', listeners: [main]}
            - {path_prefix: /packs, files: {root: public/packs}, listeners: [main]}
            - {path_prefix: /, url: '@api@', listeners: [second], admin_paths: true}""",
        requests=["GET /", "POST /accounts/login/", "GET /packs/app.js", "2 GET /", "2 GET /packs/app.js",
                  "2 GET /metrics"]),
}
