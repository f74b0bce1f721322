# shellcheck shell=bash
# The readiness probe: /readyz, with one exception. Kubernetes creates a pod only when the earlier ones are ready, so a
# node that awaits min_initial_members passes until the last pod that it needs has an address.
# Arguments: the StatefulSet, and the file of the HTTP token if there is one.
get() {
    exec 3<>"/dev/tcp/$POD_IP/7980" && printf 'GET %s HTTP/1.0\r\nAuthorization: Bearer %s\r\n\r\n' "$1" "${2-}" >&3 && cat <&3
}
reply=$(get /readyz) || exit 1
[[ $reply != HTTP/1.?\ 200\ * ]] || exit 0
echo "${reply##*$'\n'}"
metrics=$(get /metrics "${2:+$(head -n 1 "$2")}")
[[ $metrics =~ gridcache_awaited_members\ ([1-9][0-9]*) ]] || exit 1
awaited=${BASH_REMATCH[1]}
[[ $metrics =~ gridcache_members\{state=\"alive\"\}\ ([0-9]+) ]] || exit 1
last=$((BASH_REMATCH[1] + awaited - 1))
domain=$1-members.$NAMESPACE.svc
# The name of the service shows that DNS works.
((${GRIDCACHE_LOCAL_NODE_ID##*-} < last)) && getent ahosts "$domain" >/dev/null && ! getent ahosts "$1-$last.$domain" >/dev/null
