#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
#
#   postgres.sh STATE
#
# Runs PostgreSQL on $PORT, with its data in STATE/postgres.
set -euo pipefail
data=$1/postgres
for folder in /usr/lib/postgresql/*/bin; do PATH=$folder:$PATH; done
mkdir -p "$data"
cd /

as_owner=(env)
if [[ $EUID -eq 0 ]]; then
  as_owner=(setpriv --reuid postgres --regid postgres --init-groups)
  chown postgres "$data"
  "${as_owner[@]}" test -w "$data" || {
    echo "error: PostgreSQL does not run as root, and its user cannot reach $1; set SEARCH_STATE to another folder" >&2
    exit 1
  }
fi
if [[ ! -d $data/cluster ]]; then
  rm -rf "$data/new"
  "${as_owner[@]}" install -m 600 /dev/null "$data/password"
  cat "$1/password" >"$data/password"
  "${as_owner[@]}" initdb --no-instructions -U search --auth scram-sha-256 --pwfile "$data/password" -E UTF8 \
    --no-locale "$data/new" >/dev/null
  mv "$data/new" "$data/cluster"
fi
exec "${as_owner[@]}" postgres -D "$data/cluster" -h 127.0.0.1 -p "$PORT" -k ""
