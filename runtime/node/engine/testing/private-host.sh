#!/bin/sh
# Runs a private host: an environment with its own processes, mounts, network and cgroups. Its root directory contains
# only ROOT/usr and DIRECTORY. private-host.ts starts this script.
#
#   private-host.sh start ROOT DIRECTORY
#
# Prints the process ID of the host's first process as soon as the host is ready. Runs until its standard input ends.
# The input also ends if the program that started the script is killed. The script then removes the processes, the
# cgroups and DIRECTORY.
#
#   private-host.sh run FIRST PROGRAM [ARGUMENT...]
#
# Runs a program in the host whose first process has the process ID FIRST.
set -eu

# Mounts the cgroups below sys/fs/cgroup. The new namespace shows only the cgroups of this host. A process joins them if
# it writes its process ID to each file that etc/groups lists.
mount_cgroups() {
	if [ -e /sys/fs/cgroup/cgroup.procs ]; then
		mount -t cgroup2 cgroup2 sys/fs/cgroup
		# Move all processes to a child, because only a cgroup without processes can give controllers to its children.
		mkdir sys/fs/cgroup/host
		echo 0 >sys/fs/cgroup/host/cgroup.procs
		echo /sys/fs/cgroup/host/cgroup.procs >etc/groups
		for controller in $(cat sys/fs/cgroup/cgroup.controllers); do
			echo "+$controller" >sys/fs/cgroup/cgroup.subtree_control || true
		done
		return
	fi
	mount -t tmpfs -o mode=755 cgroup sys/fs/cgroup
	while IFS=: read -r _ controllers _; do
		name=${controllers#name=}
		mkdir "sys/fs/cgroup/${name:-unified}"
		echo "/sys/fs/cgroup/${name:-unified}/cgroup.procs" >>etc/groups
		case $controllers in
		'') mount -t cgroup2 cgroup2 sys/fs/cgroup/unified ;;
		name=*) mount -t cgroup -o "none,$controllers" cgroup "sys/fs/cgroup/$name" ;;
		*) mount -t cgroup -o "$controllers" cgroup "sys/fs/cgroup/$name" ;;
		esac
	done </proc/self/cgroup
}

# Runs as the first process of the new namespaces. Prepares the root directory and enters it.
enter() {
	# /proc still belongs to the machine, so this is the process id that the machine uses.
	read -r pid _ </proc/self/stat
	mount -t tmpfs -o mode=755 tmpfs "$directory/root"
	cd "$directory/root"
	mkdir -p usr bin etc dev proc sys run tmp var/lib old "./$directory"
	ln -s /run var/run
	ln -s usr/sbin usr/lib usr/lib64 .
	mount --bind "$root/usr" usr
	mount -o remount,bind,ro usr
	mount --bind "$directory" "./$directory"
	mount -t proc proc proc
	mount -t sysfs sysfs sys
	mount --rbind /dev dev
	mount_cgroups
	echo '127.0.0.1 localhost' >etc/hosts
	: >etc/resolv.conf
	pivot_root . old
	cd /
	export PATH=/usr/sbin:/usr/bin:/bin
	/usr/bin/busybox --install -s /bin
	umount -l /old
	rmdir /old
	ip link set lo up
	echo "$pid"
	# `wait` also removes ended processes whose parent has ended before them.
	exec sh -c 'sleep infinity & wait' >/dev/null
}

remove() {
	[ -z "$first" ] || kill -KILL "$first" || true
	wait
	for group in $groups; do
		# The cgroup cannot be removed until the kernel has removed its processes.
		for _ in $(seq 100); do
			[ -d "$group" ] || break
			find "$group" -depth -type d -exec rmdir {} + 2>/dev/null || sleep 0.05
		done
	done
	rm -rf "$directory"
}

start() {
	first='' groups='' name=trivet-${directory##*/}
	if [ -e /sys/fs/cgroup/cgroup.procs ]; then
		groups=/sys/fs/cgroup/$name
	else
		for hierarchy in /sys/fs/cgroup/*; do
			[ -L "$hierarchy" ] || groups="$groups $hierarchy/$name"
		done
	fi
	trap remove EXIT
	mkdir -p "$directory/root"
	for group in $groups; do
		mkdir "$group"
		# In cgroups v1, a new cgroup has no CPUs and no memory until they are assigned.
		for file in cpuset.cpus cpuset.mems; do
			[ ! -e "$group/cpuset.effective_cpus" ] || cat "${group%/*}/$file" >"$group/$file"
		done
	done
	(
		for group in $groups; do echo 0 >"$group/cgroup.procs"; done
		exec unshare --mount --pid --net --cgroup --ipc --uts --fork --kill-child \
			sh "$0" enter "$root" "$directory"
	) </dev/null &
	first=$!
	cat >/dev/null
}

# nsenter joins the namespaces, but not the cgroups.
run() {
	first=$1
	shift
	# shellcheck disable=SC2016 # the inner shell expands it
	exec nsenter --target "$first" --all --wd=/ /bin/sh -c \
		'for file in $(cat /etc/groups); do echo 0 >"$file"; done; exec "$@"' sh "$@"
}

job=$1
shift
case $job in
start | enter)
	root=$1 directory=$2
	"$job"
	;;
run) run "$@" ;;
esac
