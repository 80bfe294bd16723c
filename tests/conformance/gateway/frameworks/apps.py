# SPDX-License-Identifier: Apache-2.0
"""A form and a path that redirects, in Flask and in FastAPI, both with their defaults."""

from typing import Annotated

import fastapi
import fastapi.responses
import flask

flask_app = flask.Flask(__name__)
fastapi_app = fastapi.FastAPI()


@flask_app.get("/items/")
def flask_items():
    return flask.request.url


@flask_app.post("/form")
def flask_form():
    return flask.redirect(flask.url_for("flask_items", name=flask.request.form["name"], _external=True), 303)


@fastapi_app.get("/items/", response_class=fastapi.responses.PlainTextResponse)
def fastapi_items(request: fastapi.Request):
    return str(request.url)


@fastapi_app.post("/form")
def fastapi_form(request: fastapi.Request, name: Annotated[str, fastapi.Form()]):
    return fastapi.responses.RedirectResponse(request.url_for("fastapi_items").include_query_params(name=name), 303)
