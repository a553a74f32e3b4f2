#!/bin/sh
# Skep's runtime wrapper, written by skep apply. It passes every call on to the runtime in its last line. Before that, it
# gives a new container with the sysctl skep.host its devices and privileges.
# Containers that were created through this file need it until they are removed.
bundle='' log=/dev/null previous=''
for argument; do
    case $previous in --bundle) bundle=$argument ;; --log) log=$argument ;; esac
    previous=$argument
done

# containerd takes the task's error from the runtime's log.
fail() {
    printf '{"level":"error","msg":"cannot grant host access: %s"}\n' "$(printf %s "${1#skep: }" | tr -d '\\"[:cntrl:]')" >>"$log"
    exit 1
}

# Without skep, the runtime refuses the sysctl.
if [ -n "$bundle" ] && [ -x "${0%/*}/skep" ] && grep -qsF '"skep.host":' "$bundle/config.json"; then
    result=$("${0%/*}/skep" apply-grant "$bundle" 2>&1 </dev/null) || fail "$result"
    case $result in *nvidia)
        command -v NVIDIA_RUNTIME >/dev/null || fail "NVIDIA's Container Toolkit is not installed"
        exec NVIDIA_RUNTIME "$@"
    esac
fi
exec WRAPPED_RUNTIME "$@"
