#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Runs in the virtual machine of check_systemd.py, which has the manual's unit.
set -eux

ctl() { skerry ctl "$@" --data /var/lib/skerry; }
shown() { systemctl show --value --property "$1" skerry; }
groups() { find /sys/fs/cgroup -name "$1-1-*"; }
add() { echo "- {health_check: none, $1}" >>/opt/todo/skerry.yaml; }

systemd-analyze verify --man=no /etc/systemd/system/skerry.service
echo "services:" >/opt/todo/skerry.yaml
add "name: migrate, once: true, command: 'sleep 2; ulimit -n >/var/lib/skerry/files', limits: {open_files: 99}"
systemctl start skerry
grep -x 99 /var/lib/skerry/files
shown StatusText | grep '^ready'

add "name: busy, command: 'while :; do :; done', limits: {cpus: 0.1, memory: 16MiB}"
systemctl reload skerry
until groups busy | sed 's,$,/cpu.stat,' | xargs grep -qs '^nr_throttled [1-9]'; do sleep 1; done
add "name: greedy, command: 'head -c 100M /dev/zero | tail -c 90M >/dev/null', once: true, limits: {memory: 16MiB}"
until ctl ps greedy | grep 'ran out of memory (limits.memory is 16MiB)'; do sleep 1; done
test -z "$(groups greedy)"
test "$(shown NRestarts)" = 0

kill -STOP "$(shown MainPID)"
until [ "$(shown NRestarts) $(shown SubState)" = "1 running" ]; do sleep 1; done
test -n "$(groups busy)"
systemctl stop skerry
test "$(shown Result)" = success
echo "the guest has passed"
