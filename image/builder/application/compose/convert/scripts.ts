/**
 * The scripts of init containers, for BusyBox. They take users' text only as arguments. A power cut can end
 * them at any line, and the pods of several services can run them on one claim at once. Pure.
 */

/** A claim has the volume in this folder, so that the scripts' own marks and `lost+found` are not in it. */
export const dataFolder = 'data';
const claimMark = 'compose-volume';
/** A pod that has the tools finds BusyBox and its commands here, whatever its image is. */
export const toolsFolder = '/.trivet/tools';

const start = `set -eu
export PATH=${toolsFolder}
`;

export const copyTools = `set -eu
busybox cp /bin/busybox ${toolsFolder}/busybox
${toolsFolder}/busybox --install -s ${toolsFolder}
`;

/**
 * Arguments: SECONDS NAME, repeated. The wait is limited, because after a power cut a service must also start
 * if another one is lost, as under Docker.
 */
export const waitForNames = `${start}while [ $# -gt 0 ]; do
  left=$1
  until timeout 5 nslookup -type=a "$2" >/dev/null 2>&1; do
    [ "$left" != "$1" ] || echo "waiting until $2 is ready"
    left=$((left - 1))
    if [ "$left" -le 0 ]; then echo "$2 is still not ready; starting anyway"; break; fi
    sleep 1
  done
  shift 2
done
`;

/** Arguments: FROM TO. */
export const copyContent = `${start}rm -rf "$2"
cp -a "$1" "$2"
`;

/** Marks a claim that has `dataFolder`. One with other files fails, or its service would start empty. */
const enterClaim = `enter() {
  cd "$1"
  [ ! -e ${claimMark} ] || return 0
  if [ -n "$(find . -mindepth 1 -maxdepth 1 ! -name lost+found ! -name ${claimMark})" ] && [ ! -e ${claimMark} ]; then
    echo "the PVC \${1##*/} has files from a manifest's workload: mark its volume as external" >&2
    exit 1
  fi
  touch ${claimMark}
  sync -f .
}
`;

/** The opposite check, for external volumes. Arguments: CLAIM, repeated. */
export const requireForeignClaims = `${start}for claim; do
  [ -e "$claim/${claimMark}" ] || continue
  echo "the PVC \${claim##*/} has its files in the folder ${dataFolder}: give its mount the subpath ${dataFolder}, or remove external" >&2
  exit 1
done
`;

/** Fills a new claim with shipped content. Arguments: FROM CLAIM. */
export const seedClaim = `${start}${enterClaim}enter "$2"
[ ! -e ${dataFolder} ] || exit 0
new=$(mktemp -d new-XXXXXX)
cp -a "$1" "$new/content"
chmod -R u+w "$new"
chown -hR 1000:1000 "$new"
touch seeded
sync -f .
[ -e ${dataFolder} ] || mv -T "$new/content" ${dataFolder} || [ -e ${dataFolder} ]
rm -rf "$new"
sync -f .
`;

/**
 * Runs in the service's own image, without its mounts. Arguments: SERVICE USER, and then for each mount
 * HOW CLAIM BELOW TARGET SHARERS. `fill` gives an empty volume the image's files, `own` gives a new folder an
 * owner who can write to it, and `make` only creates it.
 *
 * Docker fills a volume before any service starts. So each service that shares a new volume is `owed` its
 * turn, even if another one has written by then, until one image has had files. The link `filling` is both a
 * lock and the sign of an unfinished copy.
 */
export const prepareClaims = `${start}${enterClaim}service=$1 user=$2
shift 2
is_empty() { [ -d "$1" ] && [ -z "$(find "$1" -mindepth 1 -print -quit)" ]; }
is_due() { [ -e "owed-$service" ] || is_empty "$1"; }
take_owner() {
  is_empty "$1" || [ "$(stat -c %u:%a "$1")" = 0:777 ] || return 0
  chown "$(stat -Lc %u:%g "$2")" "$1"
  chmod "$(stat -Lc %a "$2")" "$1"
}
fill() {
  waited=0
  while [ -L filling ] && [ "$(readlink filling)" != "$service" ]; do
    waited=$((waited + 1))
    [ "$waited" -lt 600 ] || rm -f filling
    sleep 1
  done
  if [ ! -d "$2" ]; then
    if [ "$3" = "$service" ] && [ -e "owed-$service" ]; then chown "\${user:-0:0}" "$1"; chmod 755 "$1"; fi
    rm -f "owed-$service"
    return
  fi
  if [ ! -L filling ]; then
    is_due "$1" || return 0
    if is_empty "$2/"; then take_owner "$@"; rm -f "owed-$service"; return; fi
    ln -s "$service" filling 2>/dev/null || { [ -L filling ] && fill "$@"; return; }
    is_due "$1" || { rm -f filling; return; }
    sync -f .
  fi
  take_owner "$@"
  rm -rf "new-$service"
  cp -a "$2/." "new-$service"
  sync -f .
  find "new-$service" -mindepth 1 -maxdepth 1 -exec mv -n {} "$1/" ";"
  rm -rf "new-$service" owed-*
  sync -f .
  rm -f filling
  sync -f .
}
own() {
  [ -e seeded ] || is_empty "$1" || return 0
  owner=\${user:-$(stat -Lc %u:%g "$2" 2>/dev/null || echo 0)}
  if [ "\${owner%:*}" != 0 ]; then chown -hR "$owner" "$1"; elif [ -d "$1" ]; then chmod 777 "$1"; fi
  [ "$1" != ./${dataFolder} ] || rm -f seeded
  sync -f .
}
make() { :; }
while [ $# -gt 0 ]; do
  enter "$2"
  [ -e ${dataFolder} ] || for sharer in $5; do touch "owed-$sharer"; done
  [ -e "./$3" ] || (umask 0; mkdir -p "./$3")
  "$1" "./$3" "$4" "$5"
  shift 5
done
`;

/** Arguments: FROM TO OWNER. */
export const copyPrivate = `${copyContent}chown -hR "$3" "$2"
`;

/** Whether any of the TCP ports has a listener that is not on loopback. */
export function listensOnAny(ports: readonly number[]): readonly string[] {
  const numbers = ports.map((port) => port.toString(16).toUpperCase().padStart(4, '0')).join('|');
  const listeners = `${toolsFolder}/grep -hsE ':(${numbers}) [0-9A-F:]+ 0A ' /proc/net/tcp /proc/net/tcp6`;
  const loopback = ': ((0{16}FFFF0000)?[0-9A-F]{6}7F|0{24}01000000):';
  return [`${toolsFolder}/sh`, '-c', `${listeners} | ${toolsFolder}/grep -qvE '${loopback}'`];
}

/**
 * Runs the service's own hook, and sends a signal to its program: the oldest process of the container that
 * has no parent there. The hook ends with the container, or after the grace period.
 */
export function stopWith(signal: string, hook: readonly string[] = []): readonly string[] {
  const script = `[ $# = 0 ] || { program=$(${toolsFolder}/which "$1") && shift && "$program" "$@"; }
export PATH=${toolsFolder}
for process in /proc/[0-9]*; do
  cmp -s "$process/mountinfo" /proc/self/mountinfo && sed 's/ (.*)//' "$process/stat"
done | awk '$3 == 0 { print $21, $1 }' | sort -k1n -k2n | { read -r _ first && kill -s "$0" "$first"; } && sleep 86400`;
  return [`${toolsFolder}/sh`, '-c', script, signal.replace(/^SIG/, ''), ...hook];
}
