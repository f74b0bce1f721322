# shellcheck shell=bash
# The postStart hook: drains the node as soon as it listens. It must end soon, because Kubernetes publishes the pod's
# address only afterwards.
# Arguments: those for gridctl.
for _ in {1..200}; do
    ! gridctl drain "$@" || break
    sleep 0.05
done
