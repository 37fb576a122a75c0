#!/usr/bin/env bash
# boot.sh FOLDER CGROUP: boots the machine that provision.sh has installed, in the caller's network namespace, and ends when it powers off.
# The machine shares the host's kernel. So it gets only its own cgroups, no devices, and only the sysctls of its network.
set -euo pipefail
folder=$1 cgroup=$2

# Prints the machine's cgroup in each hierarchy. In version 1 it is below the caller's, whose limits then apply.
# Version 2 allows no child with controllers below a cgroup that has processes.
list_cgroups() {
    local controllers path hierarchy
    if [[ -e /sys/fs/cgroup/cgroup.controllers ]]; then
        echo "/sys/fs/cgroup/$cgroup"
        return
    fi
    while IFS=: read -r _ controllers path; do
        hierarchy=${controllers#name=}
        hierarchy=/sys/fs/cgroup/${hierarchy:-unified}
        [[ ! -d $hierarchy ]] || echo "$hierarchy${path%/}/$cgroup"
    done </proc/self/cgroup
}

enter_cgroups() {
    local group file controller
    # systemd does not delegate every controller of version 2, and a kubelet exits if its cgroup lacks one, such as hugetlb.
    if [[ -e /sys/fs/cgroup/cgroup.controllers ]]; then
        for controller in $(</sys/fs/cgroup/cgroup.controllers); do
            grep -qw "$controller" /sys/fs/cgroup/cgroup.subtree_control || echo "+$controller" >/sys/fs/cgroup/cgroup.subtree_control
        done
    fi
    list_cgroups >"$folder/cgroups"
    while read -r group; do
        [[ ! -d $group ]] || find "$group" -depth -type d -delete # those of the last boot
        mkdir "$group"
        if [[ $group == /sys/fs/cgroup/cpuset/* ]]; then
            for file in cpuset.cpus cpuset.mems; do cat "$group/../$file" >"$group/$file"; done
        fi
        [[ ! -e $group/cpu.shares ]] || echo 4096 >"$group/cpu.shares" # by default the whole machine would weigh as one process
        echo $$ >"$group/cgroup.procs"
    done <"$folder/cgroups"
}

mount_cgroups() {
    local group hierarchy
    if [[ -e /sys/fs/cgroup/cgroup.controllers ]]; then
        mount --bind "$(<"$folder/cgroups")" sys/fs/cgroup
        return
    fi
    mount -t tmpfs -o mode=755 tmpfs sys/fs/cgroup
    find /sys/fs/cgroup -maxdepth 1 -type l -exec cp --no-dereference --target-directory sys/fs/cgroup {} +
    while read -r group; do
        hierarchy=$(cut -d / -f 2-5 <<<"$group")
        mkdir "$hierarchy"
        mount --bind "$group" "$hierarchy"
    done <"$folder/cgroups"
    mount -o remount,ro sys/fs/cgroup
}

mount_sysctls() {
    local path value
    mount --bind proc/sys proc/sys
    mount --bind proc/sys/net proc/sys/net
    mount -o remount,bind,ro proc/sys
    echo 1 >proc/sys/net/ipv4/ip_forward

    # kubelet sets the first six unless they have these values, and recognizes a reboot by the last.
    while read -r path value; do
        echo "$value" >"$folder/${path##*/}"
        mount --bind "$folder/${path##*/}" "proc/sys/$path"
    done <<END
vm/overcommit_memory 1
vm/panic_on_oom 0
kernel/panic 10
kernel/panic_on_oops 1
kernel/keys/root_maxkeys 1000000
kernel/keys/root_maxbytes 25000000
kernel/random/boot_id $(</proc/sys/kernel/random/uuid)
END
}

mount_devices() {
    mount -t tmpfs -o mode=755 tmpfs dev
    cp --archive /dev/{full,null,random,tty,urandom,zero} dev/
    cp --archive /dev/null dev/kmsg
    cp --archive /dev/null dev/console
    mkdir dev/pts
    mount -t devpts -o newinstance,ptmxmode=666 devpts dev/pts
    ln -s pts/ptmx dev/ptmx
}

# The network namespace outlives a reboot, but the rules and bridges of the last boot must not.
reset_network() {
    local bridge
    nft flush ruleset
    conntrack --flush
    ip -brief link show type bridge | while read -r bridge _; do ip link delete "$bridge"; done
}

if [[ $$ != 1 ]]; then
    enter_cgroups
    exec setsid unshare --cgroup --ipc --mount --pid --uts --fork --kill-child "$0" "$@"
fi

mount --bind "$folder/root" "$folder/root"
cd "$folder/root"
mount -t proc proc proc
mount -t sysfs -o ro sysfs sys
mount_sysctls
mount_cgroups
mount_devices
pivot_root . mnt
PATH=/usr/sbin:/usr/bin
umount --lazy /mnt
mount --make-rshared /
reset_network
exec setpriv --bounding-set -audit_control,-mac_admin,-mac_override,-sys_module,-sys_rawio,-sys_time \
    env --ignore-environment container=other /lib/systemd/systemd
