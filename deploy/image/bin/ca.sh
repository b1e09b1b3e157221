# shellcheck shell=bash
# The part of roll-out that gives applications the certificate of the cluster's own certificate authority.

# copy_ca_certificate LEADER: into the Secret CA_SECRET. The first leader of this version needs a moment to create it.
copy_ca_certificate() {
  local patch
  [ -n "${CA_SECRET:-}" ] || return 0
  for _ in 1 2 3 4 5; do
    patch=$(kubernetes api/v1 pods -G --data-urlencode "labelSelector=$POD_SELECTOR" | jq -c --arg leader "$1" '
      .items[]? | select(.metadata.name == $leader) | .metadata.annotations.status // "{}" | fromjson
      | select(.tls.ca) | {data: {"ca.crt": (.tls.ca | @base64)}}') && [ -n "$patch" ] && break
    sleep 2
  done
  if [ -z "$patch" ]; then
    echo "the Secret $CA_SECRET is not filled, because $1 has no certificate authority of its own, as when ssl is set"
  elif ! echo "$patch" | kubernetes api/v1 "secrets/$CA_SECRET" -X PATCH -H 'Content-Type: application/merge-patch+json' -d @- >/dev/null; then
    echo "the Secret $CA_SECRET is not filled; allow the job's service account to patch it, and upgrade again"
  fi
}
