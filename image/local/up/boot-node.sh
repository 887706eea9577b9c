#!/bin/sh
# Gives a private host the directories and the network of a machine with Trivet's image. It runs inside of the host,
# and does the work that systemd does in the image.
#
#   boot-node.sh NAME NAME-SERVER [ADDRESS/LENGTH GATEWAY]...
set -eu
name=$1 name_server=$2
shift 2

# Busybox would prefer its own `ip`, which lacks many options.
ip() { /usr/bin/ip "$@"; }

mount -t tmpfs -o mode=755 tmpfs /run
mount -t tmpfs -o mode=1777 tmpfs /tmp
[ ! -d /dev/shm ] || mount -t tmpfs -o mode=1777 tmpfs /dev/shm
mkdir -p /boot /run/lock /run/trivet/cni /run/systemd/resolve /var/log /var/lib/trivet/pods
mkdir -p /var/lib/kubelet/pods /var/lib/kubelet/seccomp
mkdir -p -m 1777 /var/tmp
for directory in opt mnt srv etc/cni; do
	mkdir -p "/$directory" "/var/$directory"
	mount --bind "/var/$directory" "/$directory"
done
cp -af /usr/share/factory/* /
mkdir -p /etc/cni/net.d
mount --bind /run/trivet/cni /etc/cni/net.d
[ -s /var/lib/machine-id ] || tr -d - </proc/sys/kernel/random/uuid >/var/lib/machine-id
cp /var/lib/machine-id /etc/machine-id
hostname "$name"
echo "127.0.1.1 $name" >>/etc/hosts
[ -z "$name_server" ] || echo "nameserver $name_server" >/etc/resolv.conf
cp /etc/resolv.conf /run/systemd/resolve/resolv.conf
mount -o remount,bind,ro /
# Mounts propagate between the node and its pods. They never reach the machine, whose mounts are in other peer groups.
mount --make-rshared /

ip link set eth0 up
while [ $# -gt 0 ]; do
	case $1 in
	*:*) ip address add "$1" dev eth0 nodad ;;
	*) ip address add "$1" dev eth0 ;;
	esac
	ip route add default via "$2"
	shift 2
done
ip link add trivet0 type wireguard 2>/dev/null || wireguard-go trivet0 >/dev/null 2>&1 || {
	echo 'the kernel has neither WireGuard nor /dev/net/tun: load the module wireguard or tun' >&2
	exit 1
}

# These settings belong to the node's network namespace. A new namespace copies rp_filter from the machine.
cd /proc/sys/net
echo 1 >ipv4/ip_forward
echo 2 >ipv4/conf/all/rp_filter
# The limit of tracked connections belongs to the whole machine, so only the image's settings for TCP are applied.
sed -n 's/^net\.netfilter\.\(nf_conntrack_tcp_.*\) =/\1/p' /usr/lib/trivet/containers.sysctl | while read -r setting value; do
	[ ! -e "netfilter/$setting" ] || echo "$value" >"netfilter/$setting"
done
