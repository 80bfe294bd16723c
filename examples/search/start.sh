#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
#
#   start.sh PATH/skerry dev [OPTION...]
#
# Makes the database's password and the partner's certificate once, and runs the command.
set -euo pipefail
here=$(dirname "$(realpath "${BASH_SOURCE[0]}")")

SEARCH_STATE=$(realpath -m "${SEARCH_STATE:-.skerry-search}")
mkdir -p "$SEARCH_STATE"
[[ -s $SEARCH_STATE/password ]] || (umask 077 && openssl rand -hex 16 >"$SEARCH_STATE/password")
[[ -s $SEARCH_STATE/partner.crt ]] || openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 3650 \
  -subj /CN=partner -addext subjectAltName=IP:127.0.0.1 \
  -keyout "$SEARCH_STATE/partner.key" -out "$SEARCH_STATE/partner.crt"
SEARCH_PASSWORD=$(<"$SEARCH_STATE/password")
SEARCH_MODEL=$(realpath -e "${SEARCH_MODEL:?expected the folder that find_model.py prints}")
SEARCH_PRODUCTS=$(realpath -e "${SEARCH_PRODUCTS:-$here/../shop/data/products.jsonl}")
export SEARCH_STATE SEARCH_PASSWORD SEARCH_MODEL SEARCH_PRODUCTS
exec "$@" --data "$SEARCH_STATE/platform" "$here/skerry.yaml"
