# SPDX-License-Identifier: Apache-2.0
"""One small site in Flask and in FastAPI. app.mjs has it in Express, and ../../spring/peer/Site.java in Spring Boot.

    GET /            login.html with relative links
    GET /generated   the same with links below the prefix that the framework knows
    POST /login      starts a session, and redirects to /account, which redirects to /account/
    POST /logout     ends the session, and redirects to /
"""

import pathlib
from typing import Annotated

import fastapi
import flask
from fastapi.responses import HTMLResponse, RedirectResponse
from fastapi.staticfiles import StaticFiles
from starlette.middleware.sessions import SessionMiddleware
from werkzeug.middleware.proxy_fix import ProxyFix

HERE = pathlib.Path(__file__).resolve().parent
LOGIN, ACCOUNT = ((HERE / name).read_text() for name in ("login.html", "account.html"))

flask_app = flask.Flask(__name__)
flask_app.secret_key = "secret"


def flask_with_proxy_fix():
    flask_app.wsgi_app = ProxyFix(flask_app.wsgi_app, x_prefix=1)
    return flask_app


@flask_app.get("/")
def flask_index():
    return LOGIN.replace("BASE", ".")


@flask_app.get("/generated")
def flask_generated():
    return LOGIN.replace("BASE", flask.request.script_root)


@flask_app.post("/login")
def flask_login():
    flask.session["name"] = flask.request.form["name"]
    return flask.redirect(flask.url_for("flask_account", _external=True).rstrip("/"), 303)


@flask_app.get("/account/")
def flask_account():
    return ACCOUNT.replace("NAME", flask.session.get("name", "stranger"))


@flask_app.post("/logout")
def flask_logout():
    flask.session.clear()
    return flask.redirect(flask.url_for("flask_index"), 303)


fastapi_app = fastapi.FastAPI(default_response_class=HTMLResponse)
fastapi_app.add_middleware(SessionMiddleware, secret_key="secret")
fastapi_app.mount("/static", StaticFiles(directory=HERE / "static"))


@fastapi_app.get("/")
def fastapi_index():
    return LOGIN.replace("BASE", ".")


@fastapi_app.get("/generated")
def fastapi_generated(request: fastapi.Request):
    return LOGIN.replace("BASE/", str(request.url_for("fastapi_index")))


@fastapi_app.post("/login")
def fastapi_login(request: fastapi.Request, name: Annotated[str, fastapi.Form()]):
    request.session["name"] = name
    return RedirectResponse(str(request.url_for("fastapi_account")).rstrip("/"), 303)


@fastapi_app.get("/account/")
def fastapi_account(request: fastapi.Request):
    return ACCOUNT.replace("NAME", request.session.get("name", "stranger"))


@fastapi_app.post("/logout")
def fastapi_logout(request: fastapi.Request):
    request.session.clear()
    return RedirectResponse(request.url_for("fastapi_index"), 303)
