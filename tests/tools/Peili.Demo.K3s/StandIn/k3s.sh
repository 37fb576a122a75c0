#!/bin/sh
# Stands in for the images of k3s and of the registry where they cannot be pulled. README.md lists what it imitates.
#   server|agent [--data-dir=DIR]     an agent needs K3S_URL=https://SERVER:6443
#   registry
set -eu
export OPENSSL_CONF=/etc/openssl.cnf FUSE_LIBRARY_PATH=libfuse.so.2 NO_PROXY='*' no_proxy='*'
role=$1
shift
if [ "$role" = registry ]; then
    printf 'version: 0.1\nstorage: { filesystem: { rootdirectory: /var/log/registry } }\nhttp: { addr: ":5000" }\n' >/registry.yml
    exec docker-registry serve /registry.yml
fi
trap 'exit 0' TERM
data=/var/lib/rancher/k3s
for option; do
    case $option in
        --data-dir=*) data=${option#*=} ;;
        --disable=*) ;; # there are no add-ons
        *) echo "level=fatal msg=\"the stand-in does not imitate $option\"" && exit 1 ;;
    esac
done
authority=/etc/k3s-authority # shared by all containers of the image, in place of k3s' token
node=$data/agent
hosts=$node/etc/containerd/certs.d
logs=/var/log/k3s
name=$(hostname | tr '[:upper:]' '[:lower:]')
address=$(ip -4 -o address show dev eth0 | sed 's/.* inet \([0-9.]*\).*/\1/')
mkdir -p $data/server $hosts /etc/cni/net.d $logs /etc/rancher/k3s /run/k3s/containerd /var/lib/kubelet

fail() {
    echo "level=fatal msg=\"$1\""
    tail -n 5 $logs/*.log
    exit 1
}

issue() { # file, subject, names: a certificate of the cluster's
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -days 30 -subj "$2" -CA $authority/ca.crt -CAkey $authority/ca.key \
        -addext "subjectAltName=${3:-DNS:none}" -addext extendedKeyUsage=clientAuth,serverAuth -keyout "$1.key" -out "$1.crt" 2>>$logs/openssl.log || fail "no certificate for $2"
}

admit() { # file, subject, server: a kubeconfig of a client's
    issue "$1" "$2"
    cat >"$1.kubeconfig" <<YAML
apiVersion: v1
kind: Config
clusters:
- name: default
  cluster:
    server: $3
    certificate-authority-data: $(base64 -w 0 $authority/ca.crt)
users:
- name: default
  user:
    client-certificate-data: $(base64 -w 0 "$1.crt")
    client-key-data: $(base64 -w 0 "$1.key")
contexts:
- name: default
  context: { cluster: default, user: default }
current-context: default
YAML
}

run() { # program, arguments: its output is a file
    program=$1
    shift
    "$program" "$@" >"$logs/$program.log" 2>&1 </dev/null &
}

wait_for() { # what, command: for five minutes
    what=$1 tries=0
    shift
    until "$@" >/dev/null 2>&1; do
        tries=$((tries + 1))
        [ $tries -lt 600 ] || fail "not within five minutes: $what"
        sleep 0.5
    done
}

if [ "$role" = server ]; then
    server=https://127.0.0.1:6443
    issue $data/server/api /CN=kube-apiserver "IP:127.0.0.1,IP:10.43.0.1,IP:$address,DNS:localhost,DNS:$name,DNS:kubernetes.default.svc"
    admit $data/server/admin /O=system:masters/CN=admin $server
    cp $data/server/admin.kubeconfig /etc/rancher/k3s/k3s.yaml
    run etcd --data-dir=$data/server/db --unsafe-no-fsync --log-level=error
    run kube-apiserver --etcd-servers=http://127.0.0.1:2379 --advertise-address="$address" --secure-port=6443 \
        --tls-cert-file=$data/server/api.crt --tls-private-key-file=$data/server/api.key --client-ca-file=$authority/ca.crt \
        --kubelet-client-certificate=$data/server/admin.crt --kubelet-client-key=$data/server/admin.key --kubelet-preferred-address-types=InternalIP \
        --service-account-key-file=$authority/ca.key --service-account-signing-key-file=$authority/ca.key \
        --service-account-issuer=https://kubernetes.default.svc --service-cluster-ip-range=10.43.0.0/16 \
        --authorization-mode=Node,RBAC --allow-privileged=true --enable-admission-plugins=NodeRestriction
    wait_for "the API server is ready" kubectl get --raw /readyz
    run kube-controller-manager --kubeconfig=$data/server/admin.kubeconfig --service-account-private-key-file=$authority/ca.key \
        --root-ca-file=$authority/ca.crt --use-service-account-credentials --leader-elect=false --allocate-node-cidrs --cluster-cidr=10.42.0.0/16 \
        --service-cluster-ip-range=10.43.0.0/16 --cert-dir=$data/server/controllers --flex-volume-plugin-dir=$data/server/plugins
    run kube-scheduler --kubeconfig=$data/server/admin.kubeconfig --leader-elect=false --cert-dir=$data/server/scheduler
else
    server=${K3S_URL:?K3S_URL is not set}
fi

# Kubelet must not change the host's kernel settings: it finds the values that it wants in bound files.
[ -e /dev/kmsg ] || mknod /dev/kmsg c 1 11
[ -e /dev/fuse ] || mknod /dev/fuse c 10 229
mkdir -p /run/sysctl
while read -r path value; do
    echo "$value" >"/run/sysctl/${path##*/}"
    mount --bind "/run/sysctl/${path##*/}" "/proc/sys/$path"
done <<END
vm/overcommit_memory 1
vm/panic_on_oom 0
kernel/panic 10
kernel/panic_on_oops 1
kernel/keys/root_maxkeys 1000000
kernel/keys/root_maxbytes 25000000
END
echo 1 >/proc/sys/net/ipv4/ip_forward

# Docker mounts the container's own cgroups, read-only unless the container is privileged.
for hierarchy in $(findmnt --noheadings --list --types cgroup,cgroup2 --output TARGET); do
    mount -o remount,bind,rw "$hierarchy"
    mkdir -p "$hierarchy/pods"
    for file in cpuset.cpus cpuset.mems; do
        [ ! -e "$hierarchy/$file" ] || cat "$hierarchy/$file" >"$hierarchy/pods/$file"
    done
done
if [ -e /sys/fs/cgroup/cgroup.controllers ]; then # version 2 delegates controllers only from a cgroup without processes
    mkdir -p /sys/fs/cgroup/init
    xargs -n 1 </sys/fs/cgroup/cgroup.procs >/sys/fs/cgroup/init/cgroup.procs 2>>$logs/cgroups.log || true # some have ended
    sed 's/[a-z_]\+/+&/g' /sys/fs/cgroup/cgroup.controllers >/sys/fs/cgroup/cgroup.subtree_control
fi

header='# File generated by k3s. DO NOT EDIT.'
embedded=127.0.0.1:6443
embedded_tls="ca = [\"$node/server-ca.crt\"]
client = [[\"$node/client-k3s-controller.crt\", \"$node/client-k3s-controller.key\"]]"
grep -qs '^embedded-registry: true' /etc/rancher/k3s/config.yaml || embedded=''

write_hosts() { # registry, settings of its server, mirrors
    rm -rf "${hosts:?}/$1"
    mkdir -m 700 "$hosts/$1"
    printf '%s\n\nserver = "https://%s/v2"\ncapabilities = ["pull", "resolve", "push"]\n%s\n\n[host]\n%s\n' \
        "$header" "$1" "$2" "$3" >"$hosts/$1/hosts.toml"
}

mirror() { # address, more settings
    printf '[host."%s/v2"]\n  capabilities = ["pull", "resolve"]\n%s\n' "$1" "${2:-}"
}

for file in "$hosts"/*/hosts.toml; do
    [ ! -e "$file" ] || [ "$(head -n 1 "$file")" != "$header" ] || rm -r "${file%/*}"
done
sed -n 's/^  "\(.*\)":$/\1/p; s/^ *- "\(http.*\)"$/\1/p' /etc/rancher/k3s/registries.yaml | while read -r registry && read -r endpoint; do
    write_hosts "$registry" '' "$([ -z "$embedded" ] || mirror "https://$embedded" "$embedded_tls"; mirror "$endpoint")"
done
if [ -n "$embedded" ]; then
    cp $authority/ca.crt $node/server-ca.crt
    issue $node/client-k3s-controller /CN=system:k3s-controller
    write_hosts $embedded "$embedded_tls" ''
fi
{ echo "$header" && sed "s#@node@#$node#" /etc/containerd.toml; } >$node/etc/containerd/config.toml

run python3 /hosts_view.py $node/etc/containerd
wait_for "the view of the hosts files is mounted" mountpoint $node/etc/containerd
run containerd -c $node/etc/containerd/config.toml
containerd=$!
wait_for "containerd answers" ctr version

# The process title: zeros over arguments and environment (fields 48 and 51 of stat), then the name and a space.
read -r first last <<END
$(cut -d ' ' -f 48,51 /proc/$containerd/stat)
END
{ printf 'containerd ' && head -c $((last - first - 11)) /dev/zero; } |
    dd of=/proc/$containerd/mem bs=1 seek="$first" conv=notrunc status=none

for archive in /pause.tar "$node"/images/*.tar; do
    [ ! -e "$archive" ] || ctr --namespace=k8s.io images import "$archive" >>$logs/images.log 2>&1 || fail "$archive is not imported"
done

admit $node/routes /O=system:masters/CN=routes "$server"
admit $node/kubelet "/O=system:nodes/CN=system:node:$name" "$server"
admit $node/proxy /CN=system:kube-proxy "$server"
# shellcheck disable=SC2046 # several flags
run kubelet --kubeconfig=$node/kubelet.kubeconfig --config=/etc/kubelet.yaml --cert-dir=/var/lib/kubelet/pki --hostname-override="$name" \
    --node-ip="$address" --provider-id="k3s://$name" $(cat /etc/kubelet.flags)
run kube-proxy --kubeconfig=$node/proxy.kubeconfig --hostname-override="$name" --proxy-mode=iptables --cluster-cidr=10.42.0.0/16 --oom-score-adj=0 \
    --conntrack-max-per-core=0 --conntrack-tcp-timeout-established=0 --conntrack-tcp-timeout-close-wait=0

# Pods have a range for each node; those of other nodes are reached through their node.
nodes() {
    kubectl --kubeconfig=$node/routes.kubeconfig get nodes "$@" \
        -o jsonpath='{.metadata.name} {.status.addresses[?(@.type=="InternalIP")].address} {.spec.podCIDR}{"\n"}' 2>/dev/null
}
has_range() { nodes "$name" | grep -q "^$name [0-9.]* [0-9.]*/"; }
wait_for "the node has a range of pods" has_range
cat >/run/pods.conflist <<JSON
{ "cniVersion": "0.4.0", "name": "pods", "plugins": [
  { "type": "ptp", "ipMasq": true, "ipam": { "type": "host-local", "dataDir": "/run/cni",
    "ranges": [[{ "subnet": "$(nodes "$name" | cut -d ' ' -f 3)" }]], "routes": [{ "dst": "0.0.0.0/0" }] } },
  { "type": "portmap", "capabilities": { "portMappings": true } } ] }
JSON
mv /run/pods.conflist /etc/cni/net.d/
echo 'level=info msg="Node controller sync successful"'
while sleep 1; do # a watch ends when the server restarts
    nodes --watch | while read -r other at range; do
        [ "$other" = "$name" ] || [ -z "$range" ] || ip route replace "$range" via "$at" 2>>$logs/routes.log || true
    done
done &
wait $containerd # k3s ends with its containerd
