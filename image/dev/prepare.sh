#!/bin/sh
# Prepares a fresh checkout for a job: installs the npm packages of the lock file, and the Debian packages
# that the job needs on this machine. Prints nothing if everything is installed already.
#
#   sh image/dev/prepare.sh packages   only the packages, for `npm run generate`. All other jobs also generate the
#                                       schemas.
#   sh image/dev/prepare.sh build      to build images, on any Linux
#   sh image/dev/prepare.sh machines   to build images and boot them in QEMU
#   sh image/dev/prepare.sh demo       like `build`, and only QEMU for x86_64 and Debian's kubectl
#   sh image/dev/prepare.sh clients    like `machines`, and Debian's kubectl to send requests
#   sh image/dev/prepare.sh tests      like `clients`, and the programs with which tests compare our results, such as
#                                       Debian's etcd and readelf. Also the tools to run programs for arm64.
#   sh image/dev/prepare.sh long       like `tests`, and Chromium with a font, debootstrap, mmdebstrap, faketime,
#                                       Jansson and MariaDB
#   sh image/dev/prepare.sh datastore  to build images, and Debian's etcd and etcdctl
#
# With `x86_64` as a second word, the emulator and firmware for arm64 are left out.
set -eu
cd "$(dirname "$0")/../.."

# Some of the programs below are in these directories, which a user's PATH may lack.
PATH=$PATH:/usr/sbin:/sbin

say() { echo "prepare: $*"; }

# This copy of the lock file is written after npm has finished. If the copy equals the lock file, the packages
# are up to date.
lock=package-lock.json
installed=node_modules/.installed-package-lock.json

npm_packages() {
	cmp -s "$lock" "$installed" && [ -x node_modules/.bin/node ] && return 0
	say "installing npm packages from $lock (once, about a minute)"
	# `npm ci` would first delete all packages, even if only one has changed.
	npm install --no-save --no-audit --no-fund --loglevel=error
	cp "$lock" "$installed"
}

# Pairs PROGRAM=PACKAGE. If this machine lacks the program, the package gets installed.
test_tools='g++=g++ qemu-aarch64-static=qemu-user-static readelf=binutils file=file fincore=util-linux-extra openssl=openssl bmaptool=bmap-tools mkfs.fat=dosfstools cryptsetup=cryptsetup-bin git=git ssh-keygen=openssh-client nft=nftables'
demo_tools='qemu-system-x86_64=qemu-system-x86 qemu-img=qemu-utils setpriv=util-linux'
machine_tools='e2fsck=e2fsprogs mke2fs=e2fsprogs mcopy=mtools debugfs=e2fsprogs swtpm=swtpm'

missing_packages() {
	for pair in "$@"; do
		command -v "${pair%%=*}" >/dev/null 2>&1 || printf '%s ' "${pair#*=}"
	done
	[ "$job" != long ] || [ -n "$(fc-list Inter 2>/dev/null)" ] || printf 'fontconfig fonts-inter '
	[ "$job" != long ] || [ -e /usr/include/jansson.h ] || printf 'libjansson-dev '
}

host_packages() {
	tools=
	[ "$job" != demo ] || tools=$demo_tools
	[ "$machines" = no ] || tools="$demo_tools $machine_tools"
	[ "$arm" = no ] || tools="$tools qemu-system-aarch64=qemu-system-arm"
	[ "$tests" = no ] || tools="$tools $test_tools"
	[ "$job" != long ] || tools="$tools buildah=buildah chromium=chromium debootstrap=debootstrap mmdebstrap=mmdebstrap faketime=faketime mariadbd=mariadb-server-core mariadb=mariadb-client-core"
	# shellcheck disable=SC2086 # lists of words
	missing=$(missing_packages $tools)
	missing=${missing% }
	[ -n "$missing" ] || return 0
	if ! command -v apt-get >/dev/null; then
		say "Install what your distribution has for these Debian packages, then repeat your command: $missing" >&2
		exit 1
	fi
	install="apt-get install -y --no-install-recommends $missing"
	if [ "$(id -u)" = 0 ]; then
		as_root=
	elif command -v sudo >/dev/null && { sudo -n true 2>/dev/null || [ -t 0 ]; }; then
		as_root=sudo
	else
		say "Debian packages are missing on this machine. Run this as root, then repeat your command:" >&2
		echo "apt-get update && $install" >&2
		exit 1
	fi
	say "installing Debian packages: $missing"
	$as_root apt-get update -q >/dev/null
	# shellcheck disable=SC2086
	$as_root env DEBIAN_FRONTEND=noninteractive $install -q >/dev/null
}

job=${1:-}
machines=no
reference=no
tests=no
schemas=yes
case $job in
packages) schemas=no ;;
build | demo) ;;
machines) machines=yes ;;
clients) machines=yes reference=yes ;;
datastore) reference=yes ;;
tests | long) machines=yes reference=yes tests=yes ;;
*)
	echo "usage: prepare.sh packages|build|machines|demo|clients|tests|long|datastore" >&2
	exit 2
	;;
esac
arm=$machines
[ "${2:-}" != x86_64 ] || arm=no

checkout_parts() {
	npm_packages
	[ "$schemas" = no ] || node_modules/.bin/node image/builder/generate/main.ts --quiet
	# The release check runs the demo after the job `long`.
	case $job in demo | long) node_modules/.bin/node image/dev/reference-tools.ts --only-kubectl >/dev/null ;; esac
	[ "$reference" = no ] || node_modules/.bin/node image/dev/reference-tools.ts >/dev/null
	[ "$machines" = no ] || node_modules/.bin/node image/dev/fetch-firmware.ts "$1"
}

# Neither part needs the other. apt stays in the foreground, because sudo may ask for a password.
checkout_parts "${2:-}" &
parts=$!
trap 'wait' EXIT
host_packages
wait $parts
