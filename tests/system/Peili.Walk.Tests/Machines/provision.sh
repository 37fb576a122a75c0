#!/usr/bin/env bash
# provision.sh FOLDER NAME: installs a Debian machine into FOLDER/root, as an administrator prepares it for kubeadm or minikube.
#   ARCHIVE      Debian's root file system
#   CONTAINERD   the folder of the containerd that replaces Debian's
#   HOSTS        a file with the names of all machines
#   GATEWAY      the address of the registry's machine
#   REGISTRY     the registry's name
#   AUTHORITY    the certificate of the registry's authority
set -euo pipefail
name=$2
mkdir -p "$1/root"
cd "$1/root"
tar --extract --numeric-owner --file "$ARCHIVE"
cp "$CONTAINERD"/{containerd,containerd-shim-runc-v2,ctr} usr/bin/

rm -f etc/{hostname,hosts,machine-id,resolv.conf}
echo "$name" >etc/hostname
tr -d - </proc/sys/kernel/random/uuid >etc/machine-id
echo "$GATEWAY $REGISTRY" | cat "$HOSTS" - >etc/hosts
echo "nameserver $GATEWAY" >etc/resolv.conf
cp "$AUTHORITY" usr/local/share/ca-certificates/
cat "$AUTHORITY" >>etc/ssl/certs/ca-certificates.crt
mkdir -p opt/cni
ln -s /usr/lib/cni opt/cni/bin

# Root may lack the right to lower OOM scores. minikube would reset the setting if it had blanks.
sed -i '/\[plugins."io.containerd.grpc.v1.cri"\]/a\    restrict_oom_score_adj=true' etc/containerd/config.toml
cat >>etc/containerd/config.toml <<'END'
  [plugins."io.containerd.grpc.v1.cri".containerd.runtimes.runc]
    runtime_type = "io.containerd.runc.v2"
  [plugins."io.containerd.grpc.v1.cri".containerd.runtimes.runc.options]
    SystemdCgroup = true
END

# A shutdown waits this long for containers that ignore SIGTERM.
echo DefaultTimeoutStopSec=10s >>etc/systemd/system.conf

# These would use the kernel or the disk of the host.
echo ReadKMsg=no >>etc/systemd/journald.conf
for unit in {apt-daily,apt-daily-upgrade,e2scrub_all,fstrim}.timer proc-sys-fs-binfmt_misc.automount \
    {console-getty,e2scrub_reap,systemd-binfmt,systemd-pstore,systemd-remount-fs}.service; do
    ln -sf /dev/null "etc/systemd/system/$unit"
done
