# shellcheck shell=bash
# The preStop hook: stops the node for a restart if a rollout is replacing its pod. In any other case, and after any
# error, the SIGTERM that follows makes the node hand off.
# Arguments: the StatefulSet, and the file of the HTTP token if there is one.
set -euo pipefail
request() {
    printf 'Authorization: Bearer %s\n' "${1:+$(head -n 1 "$1")}" |
        curl --silent --show-error --fail --noproxy '*' --max-time 3 --header @- "${@:2}"
}
account=/etc/gridcached-account
url=https://kubernetes.default.svc:$KUBERNETES_SERVICE_PORT/apis/apps/v1/namespaces/$NAMESPACE/statefulsets/$1
# The controller deletes the first pod before it writes the status.
for _ in 1 2 3 4; do
    is_rollout=$(request "$account/token" --cacert "$account/ca.crt" "$url" |
        jq --argjson ordinal "${GRIDCACHE_LOCAL_NODE_ID##*-}" --arg revision "$POD_REVISION" '
            select(.status.observedGeneration == .metadata.generation)
            | .metadata.deletionTimestamp == null and $ordinal < .spec.replicas and .status.updateRevision != $revision')
    [[ -z $is_rollout ]] || break
    sleep 1
done
[[ $is_rollout != true ]] || request "${2-}" --request PUT 'http://127.0.0.1:7980/v1/leave?restart=true'
