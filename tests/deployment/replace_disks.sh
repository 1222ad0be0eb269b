#!/usr/bin/env bash
# Three published nodes take a log file through kcat, while each disk is replaced as soon as the ISRs are full again.
# usage: replace_disks.sh PROGRAMS LOG_FILE     in an empty directory, and in a network of its own: it uses the default ports
source "$(dirname "${BASH_SOURCE[0]}")/three_nodes.sh"

http_status() { /usr/bin/python3 -c 'import http.client, sys
node = http.client.HTTPConnection("127.0.0.1", 9643 + int(sys.argv[1]), timeout=30)
node.request("GET", sys.argv[2])
print(node.getresponse().status)' "$@"; }

responds() { [ "$(http_status "$2" "$3")" = "$1" ]; }

replace_disk() {
  kill -9 "${pids[$1]}"
  wait "${pids[$1]}" 2> /dev/null || true
  rm -rf "disk-$1" "node-$1.log"
  start "$1"
  await has_started "$1"
  await isrs_are_full
}

# Repeated, so that a new replica needs seconds to catch up.
copies=$((200 * 1024 * 1024 / $(stat -c %s "$2") + 1))
grep . "$2" > lines.txt
for ((copy = 0; copy < copies; copy++)); do cat lines.txt; done > sent.txt

for node in 1 2 3; do start "$node"; done
for node in 1 2 3; do await has_started "$node"; done
actorbroker topics create log --partitions 1 --replication-factor 3
await isrs_are_full

produce() { kcat -P -b "$brokers" -t log -X acks=all -X enable.idempotence=true -E; }
produce < sent.txt
{
  until [ -e replaced ]; do
    tee -a sent.txt < lines.txt
    sleep 0.5
  done
} | produce 2> producer.log &
producer=$!

leader="$(kcat -L -b "$brokers" -t log | grep -oP 'leader \K\d')"
for step in 0 1 2; do
  replace_disk $(((leader - 1 + step) % 3 + 1))
done
touch replaced
wait "$producer"

kcat -C -b "$brokers" -t log -e -q -X check.crcs=true | cmp - sent.txt
echo "$(wc -l < sent.txt) lines are intact after three disks were replaced"

for node in 1 2 3; do await responds 200 "$node" /health/ready; done
actorbroker cluster ok-to-stop 1 --wait
await responds 200 1 /health/ok-to-stop
responds 400 1 '/health/ok-to-stop?node=2'

# At once, while all ISRs still list the node that has died.
kill -9 "${pids[3]}"
responds 503 1 /health/ok-to-stop
actorbroker cluster ok-to-stop 1 > refusal.txt && exit 1
grep 'metadata quorum: it would lose its majority' refusal.txt
grep 'log-0: it would lose its majority' refusal.txt
start 3
actorbroker cluster ok-to-stop 1 --wait
