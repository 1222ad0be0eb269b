# Creates the users of the mounted secrets, once the cluster answers.
set -eu
until actorbroker cluster nodes; do
  sleep 2
done
for file in /etc/actorbroker/users/*; do
  if [ -f "$file" ]; then
    actorbroker users set "User:${file##*/}" < "$file"
  fi
done
if [ -d /etc/actorbroker/prometheus ]; then
  user="User:$(cat /etc/actorbroker/prometheus/username)"
  actorbroker users set "$user" < /etc/actorbroker/prometheus/password
  actorbroker acls allow "$user" describe --cluster
fi
