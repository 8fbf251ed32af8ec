#!/usr/bin/env bash
# The first process of the node, in new mount, PID, UTS, IPC and cgroup namespaces. It runs in the node's folder, which is all that it can write.
# The arguments are the hierarchies of cgroup v1.
set -euo pipefail
[[ $$ == 1 ]] || { echo 'node.ts runs this script in namespaces of its own' >&2; exit 2; }
hostname node

mount --bind "$PWD" "$PWD"
cd "$PWD"
mkdir -p var/lib var/log
mount --bind var/lib /var/lib
mount --bind var/log /var/log
mount -t tmpfs tmpfs /run
mount -o remount,bind,ro /
export TMPDIR=/run

mount -t sysfs -o ro sysfs /sys
mount -t tmpfs tmpfs /sys/fs/cgroup
for options in "$@"; do
  mkdir "/sys/fs/cgroup/${options#name=}"
  mount -t cgroup -o "${options/name=/none,name=}" cgroup "/sys/fs/cgroup/${options#name=}"
done

# These settings are those of the whole machine. The kubelet would change them, so it reads plain files with the values that it wants.
for folder in vm kernel fs; do mount --bind -o ro "/proc/sys/$folder" "/proc/sys/$folder"; done
for setting in vm/overcommit_memory=1 vm/panic_on_oom=0 kernel/panic=10 kernel/panic_on_oops=1 \
  kernel/keys/root_maxkeys=1000000 kernel/keys/root_maxbytes=25000000; do
  file=$(mktemp)
  echo "${setting#*=}" > "$file"
  mount --bind "$file" "/proc/sys/${setting%=*}"
done

containerd --config containerd.toml &
until [[ -S /run/containerd/containerd.sock ]]; do sleep 0.1; done
shopt -s nullglob
for image in *.image.tar; do
  ctr --connect-timeout 2m --namespace k8s.io images import "$image"
  rm "$image"
done
# As systemd does. The kubelet exits if containerd is not ready yet.
until kubelet --config kubelet.json --kubeconfig kubeconfig --node-ip "$NODE_ADDRESS"; do sleep 1; done
