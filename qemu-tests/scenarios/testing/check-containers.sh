#!/usr/bin/busybox sh
# Tests the container engine from inside the machine, and prints the results on the console. containers.long.test.ts reads them.
# check-containers.path starts this script.

report() {
	echo "check-containers: $1: $2"
}

# Runs a command and reports "ok", or the end of its output.
check() {
	what=$1
	shift
	if output=$("$@" 2>&1 </dev/null); then report "$what" ok; else report "$what" "failed: $(echo "$output" | head -n 1)"; fi
}

memory() {
	busybox awk '
		/^(MemTotal|MemFree|Buffers|Cached|SReclaimable):/ { kib[$1] = $2 }
		END { printf "%d", (kib["MemTotal:"] - kib["MemFree:"] - kib["Buffers:"] - kib["Cached:"] - kib["SReclaimable:"]) / 1024 }
	' /proc/meminfo
}

until [ -S /run/containerd/containerd.sock ]; do busybox sleep 1; done
# containerd publishes this event through its own socket.
check 'containerd answers' containerd --address /run/containerd/containerd.sock publish --namespace k8s.io --topic /check
report 'the engine is mounted from' "$(busybox awk '$2 == "/usr/lib/trivet/engine" { print $1 }' /proc/self/mounts)"
check 'crun starts' crun --version
check 'the helper starts' systemctl start trivet-helper.service
check 'CNI plugin' busybox env CNI_COMMAND=VERSION /usr/lib/trivet/cni/trivet
check 'pod links' ip link add check0 type veth peer name check1
check 'WireGuard' ip link add check2 type wireguard
check 'wg' wg show check2
check 'rules' nft -f /usr/lib/trivet/check-containers.nft
# containers.long.test.ts sets these values in machine.yaml.
report 'host name' "$(cat /proc/sys/kernel/hostname)"
report 'name servers' "$(busybox awk '$1 == "nameserver" { print $2 }' /run/systemd/resolve/resolv.conf)"
report 'proxy of containerd' "$(busybox xargs -0 -n 1 </proc/$(busybox pidof containerd)/environ | busybox grep '^HTTPS_PROXY=')"
report 'ip_forward' "$(cat /proc/sys/net/ipv4/ip_forward)"
# Give networkd time to act. If it wrongly managed a pod's link, it would now give the link an address.
busybox sleep 5
report 'addresses of pod links' "$(ip -4 -o address show dev check0 | busybox wc -l)"
ip link delete check0
ip link delete check2
nft delete table ip check

# Measure the memory of an idle member.
busybox sleep 30
report 'memory in MiB' "$(memory)"
report finished ok
