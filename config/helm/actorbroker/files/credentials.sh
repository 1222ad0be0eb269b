# Writes the tool's settings and the node's bootstrap super user, so that no password is in a ConfigMap or on a command line.
set -eu
umask 077
printf '%s\n' "$CLIENT_PROPERTIES" > "$ACTORBROKER_CLIENT_CONFIG"
if [ -d /etc/actorbroker/admin ]; then
  password="$(sed -e 's/^[[:space:]]*//' -e 's/[[:space:]]*$//' -e q /etc/actorbroker/admin/password)"
  printf 'sasl.password=%s\n' "$password" >> "$ACTORBROKER_CLIENT_CONFIG"
  hash="$(printf '%s\n' "$password" | actorbroker users hash)"
  printf 'broker.security.administrators.admin = "%s"\nactorbroker.client.security.password = "%s"\n' \
    "$hash" "$(printf '%s' "$password" | sed 's/["\\]/\\&/g')" > /run/actorbroker/admin.hocon
fi
