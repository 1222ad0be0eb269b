#!/usr/bin/env bash
# The manual's stream carries a log file through three published nodes. It meets exceptions, a minute without any node, and SIGTERM.
# usage: stream_program.sh PROGRAMS LOG_FILE APPLICATION     in an empty directory, and in a network of its own: it uses the default ports
source "$(dirname "${BASH_SOURCE[0]}")/three_nodes.sh"
trap 'echo "$0: line $LINENO failed: $BASH_COMMAND"; tail -n 30 ./node-?.log application.log' ERR
application="$3"

# The numbers tell equal lines apart.
nl -ba -w1 -s' ' "$2" > lines.txt
[ "$(wc -l < lines.txt)" -ge 400 ] || { echo "$2 has too few lines" && exit 1; }
split --number l/4 -d lines.txt part-

start_nodes() {
  rm -f node-?.log
  for node in 1 2 3; do start "$node"; done
  for node in 1 2 3; do await has_started "$node"; done
}

start_application() {
  dotnet "$application" --ConnectionStrings:kafka="$brokers" --urls http://127.0.0.1:5000 >> application.log 2>&1 &
  running=$!
}

health_is() { [ "$(curl --silent http://127.0.0.1:5000/health)" = "$1" ]; }

send() { actorbroker produce logs --bootstrap "$brokers" < "$1"; }

files() { find archive -type f | wc -l; }

has_more_files_than() { (($(files) > $1)); }

archived() { kcat -C -b "$brokers" -t archived -e -q; }

has_archived() { [ "$(archived | sort -u | wc -l)" = "$(cat "$@" | wc -l)" ]; }

start_nodes
for topic in logs archived; do actorbroker topics create "$topic" --partitions 3 --replication-factor 3; done
await isrs_are_full
start_application
await health_is Healthy

echo "exceptions: the folder is missing"
mv archive elsewhere
send part-00
await health_is Unhealthy
mv elsewhere archive
await has_archived part-00
await health_is Healthy

echo "a minute without any node, from the middle of the work"
before="$(files)"
kill -STOP "$running"
send part-01
kill -CONT "$running"
await has_more_files_than "$before"
kill -9 "${pids[@]}"
wait "${pids[@]}" 2> /dev/null || true
sleep 60
health_is Unhealthy
start_nodes
await has_archived part-0[01]
await health_is Healthy
failures="$(grep -c 'failed, and restarts' application.log)"
[ "$failures" = "$(grep -c '^ *System.IO.DirectoryNotFoundException' <(grep -A1 'failed, and restarts' application.log))" ]

echo "SIGTERM in the middle of the work"
before="$(files)"
kill -STOP "$running"
send part-02
kill -CONT "$running"
await has_more_files_than "$before"
kill -TERM "$running"
wait "$running"

start_application
send part-03
await has_archived lines.txt
kill -TERM "$running"
wait "$running"

# No line is missing, and a graceful stop repeats none. The outage repeats earlier lines, which can arrive as late as these.
archived | sort -u | cmp - <(sort lines.txt)
find archive -type f -exec awk 1 {} + | sort | cmp - <(sort lines.txt)
archived | grep -axFf <(cat part-0[23]) | sort | cmp - <(sort part-0[23])
echo "$(wc -l < lines.txt) lines are archived after $failures failures; $(($(archived | wc -l) - $(wc -l < lines.txt))) were written twice"
