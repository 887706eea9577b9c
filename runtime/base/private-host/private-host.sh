#!/bin/sh
# Runs a private host: an environment with its own processes, mounts, network and cgroups. private-host.ts starts this
# script.
#
#   private-host.sh start ROOT DIRECTORY [DISK]
#
# The host has ROOT/usr as /usr. With DISK, it has that directory as /var. Without DISK, it sees DIRECTORY under the
# same path. The script prints the process ID of the host's first process as soon as the host is ready. It runs until
# its standard input ends. The input also ends if the program that started the script is killed. The script then
# removes the processes, the cgroups and DIRECTORY.
#
#   private-host.sh run FIRST PROGRAM [ARGUMENT...]
#
# Runs a program in the host whose first process has the process ID FIRST.
#
#   private-host.sh remove DIRECTORY
#
# Removes the rest of a host whose script was killed.
set -eu

# Prints the host's cgroup in each hierarchy of the machine.
list_groups() {
	name=trivet-${directory##*/}
	if [ -e /sys/fs/cgroup/cgroup.procs ]; then
		echo "/sys/fs/cgroup/$name"
		return
	fi
	for hierarchy in /sys/fs/cgroup/*; do
		[ -L "$hierarchy" ] || echo "$hierarchy/$name"
	done
}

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
			echo "+$controller" >sys/fs/cgroup/cgroup.subtree_control
		done
		return
	fi
	mount -t tmpfs -o mode=755 cgroup sys/fs/cgroup
	while IFS=: read -r _ controllers _; do
		# Leave out the hierarchy of version 2, because crun refuses to run where both versions are mounted.
		[ -n "$controllers" ] || continue
		name=${controllers#name=}
		mkdir "sys/fs/cgroup/$name"
		echo "/sys/fs/cgroup/$name/cgroup.procs" >>etc/groups
		case $controllers in
		name=*) mount -t cgroup -o "none,$controllers" cgroup "sys/fs/cgroup/$name" ;;
		*) mount -t cgroup -o "$controllers" cgroup "sys/fs/cgroup/$name" ;;
		esac
		# Controllers that share a hierarchy, such as cpu,cpuacct, are also found under their own names.
		case $name in
		*,*) for controller in $(echo "$name" | tr , ' '); do ln -s "$name" "sys/fs/cgroup/$controller"; done ;;
		esac
	done </proc/self/cgroup
}

# Runs as the first process of the new namespaces. Its parent stays outside of the host's cgroups, because the host
# could not move that process to a child.
join() {
	for group in $(list_groups); do echo 0 >"$group/cgroup.procs"; done
	exec unshare --cgroup sh "$0" enter "$root" "$directory" "$disk"
}

# Prepares the root directory and enters it.
enter() {
	# /proc still belongs to the machine, so this is the process id that the machine uses.
	read -r pid _ </proc/self/stat
	mount -t tmpfs -o mode=755 tmpfs "$directory/root"
	cd "$directory/root"
	mkdir usr bin etc dev proc sys run tmp var old
	if [ -n "$disk" ]; then
		mount --bind "$disk" var
		# Home directories are often mounted without these rights, which containers need.
		mount -o remount,bind,suid,dev,exec var
	else
		mkdir -p "./$directory"
		mount --bind "$directory" "./$directory"
	fi
	mkdir -p var/lib
	ln -sfT /run var/run
	ln -s usr/sbin usr/lib usr/lib64 .
	mount --bind "$root/usr" usr
	mount -o remount,bind,ro,exec usr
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
	[ -z "$first" ] || kill -KILL "$first" 2>/dev/null || true
	wait
	for group in $(list_groups); do
		# The cgroup cannot be removed until the kernel has removed its processes.
		tries=0
		until find "$group" -depth -type d -exec rmdir {} + 2>/dev/null || [ ! -d "$group" ]; do
			# A process of another namespace is listed as 0, which `kill` would take for this script's group.
			find "$group" -name cgroup.procs -exec grep -hvx 0 {} + 2>/dev/null | while read -r pid; do
				kill -KILL "$pid" 2>/dev/null || true
			done
			[ $((tries += 1)) -lt 600 ] || {
				echo "the processes in $group do not end" >&2
				exit 1
			}
			sleep 0.05
		done
	done
	rm -rf "$directory"
}

start() {
	trap remove EXIT
	trap exit TERM HUP
	mkdir -p "$directory/root"
	for group in $(list_groups); do
		mkdir "$group"
		# In cgroups v1, a new cgroup has no CPUs and no memory until they are assigned.
		for file in cpuset.cpus cpuset.mems; do
			[ ! -e "$group/cpuset.effective_cpus" ] || cat "${group%/*}/$file" >"$group/$file"
		done
	done
	unshare --mount --pid --net --ipc --uts --fork --kill-child sh "$0" join "$root" "$directory" "$disk" </dev/null &
	first=$!
	# Close the output, so that the caller sees its end if the host fails before it is ready.
	exec >/dev/null
	read -r _ || true
}

# nsenter joins the namespaces, but not the cgroups. Join them first, because the kernel may refuse to move a process
# whose cgroup is outside of its namespace.
run() {
	first=$1
	shift
	while read -r file; do echo 0 >"/proc/$first/root$file"; done <"/proc/$first/root/etc/groups"
	exec nsenter --target "$first" --mount --pid --net --cgroup --ipc --uts --wd="/proc/$first/root" "$@"
}

umask 022
job=$1 first=''
shift
case $job in
start | join | enter)
	root=$1 directory=$2 disk=${3:-}
	"$job"
	;;
remove)
	directory=$1
	remove
	;;
run) run "$@" ;;
esac
