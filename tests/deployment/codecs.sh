#!/usr/bin/env bash
# Three published nodes take a log file through kcat, with keys and in every codec, and return it unchanged after kill -9 of a leader.
# usage: codecs.sh PROGRAMS LOG_FILE     in an empty directory, and in a network of its own: it uses the default ports
source "$(dirname "${BASH_SOURCE[0]}")/three_nodes.sh"

topics=(plain indexed recompressed)

# A line's key is its last word but one, which in a package log is mostly the package.
awk 'NF > 1 { print $(NF - 1) "\t" $0 }' "$2" > lines.txt
[ -s lines.txt ] || { echo "$2 has no lines to send" && exit 1; }

for node in 1 2 3; do start "$node"; done
for node in 1 2 3; do await has_started "$node"; done
create() { actorbroker topics create "$@" --partitions 1 --replication-factor 3; }
create plain
create indexed --config key.index=true
create recompressed --config key.index=true --config compression.type=zstd
await isrs_are_full

# Which buffers a node reuses depends on the size of a batch, so the file's first lines also go in small ones.
for codec in none gzip snappy lz4 zstd; do
  for count in 1 3 20 500 "$(wc -l < lines.txt)"; do
    head -n "$count" lines.txt | tee -a sent.txt > batch.txt
    for topic in "${topics[@]}"; do
      kcat -P -b "$brokers" -t "$topic" -K '\t' -z "$codec" -X acks=all -X enable.idempotence=true -X message.timeout.ms=60000 < batch.txt
    done
  done
done
actorbroker cluster scrub --decode

leader_of() { kcat -L -b "$brokers" -t "$1" 2> /dev/null | grep -oP 'leader \K\d'; }

has_new_leader() { [[ "$(leader_of "$1")" == [^$2] ]]; }

key="$(tail -n 1 sent.txt | cut -f 1)"
for topic in "${topics[@]}"; do
  await leader_of "$topic" > leader.txt
  leader="$(< leader.txt)"
  kill -9 "${pids[$leader]}"
  wait "${pids[$leader]}" 2> /dev/null || true
  await has_new_leader "$topic" "$leader"

  kcat -C -b "$brokers" -t "$topic" -e -E -q -f '%k\t%s\n' -X check.crcs=true 2> consumer.log | cmp - sent.txt
  [ "$topic" = plain ] || actorbroker get "$topic" "$key" --bootstrap "$brokers" | cmp - <(tail -n 1 sent.txt | cut -f 2-)
  echo "$topic: $(wc -l < sent.txt) records are intact after kill -9 of node $leader"

  [ "$topic" != "${topics[-1]}" ] || break
  rm "node-$leader.log"
  start "$leader"
  await has_started "$leader"
  await isrs_are_full
done
