// SPDX-License-Identifier: Apache-2.0
// The site of apps.py in Express. NODE_PATH names the packages, which only `require` follows.
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import process from "node:process";

const require = createRequire(import.meta.url);
const express = require("express");
const session = require("express-session");
const page = (name) => readFileSync(name, "utf8");

const app = express();
app.enable("strict routing");
app.use(express.urlencoded(), session({ secret: "secret", resave: false, saveUninitialized: false }));
app.use("/static", express.static("static"));
app.get("/", (_, response) => response.send(page("login.html").replaceAll("BASE", ".")));
app.get("/generated", (request, response) => {
  response.send(page("login.html").replaceAll("BASE", request.get("x-forwarded-prefix") ?? ""));
});
app.post("/login", (request, response) => {
  request.session.name = request.body.name;
  response.redirect(303, "/account");
});
app.get("/account", (_, response) => response.redirect("/account/"));
app.get("/account/", (request, response) => {
  response.send(page("account.html").replace("NAME", request.session.name ?? "stranger"));
});
app.post("/logout", (request, response) => {
  request.session.destroy(() => response.clearCookie("connect.sid").redirect(303, "/"));
});
app.listen(process.env.PORT, "127.0.0.1");
