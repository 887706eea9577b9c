/** The questions that `observe.ts` asks the project's containers: scripts by stage, service and title. */

type Scripts = Readonly<Record<string, Readonly<Record<string, string>>>>;

/** These functions are defined for all scripts. */
export const prelude = `
works() { if "$@" >/dev/null 2>&1; then echo yes; else echo no; fi; }
get() { wget -T 3 -qO- "http://$1/cgi-bin/$2"; }
lookup() { nslookup -type=a -timeout=2 "$@" | awk '/^Name:/ { named = 1 } named && /^Address/ { print $NF }'; }
resolves() { [ -n "$(lookup "$@")" ] && echo yes || echo no; }
address() { ping -4 -c1 -W1 "$1" | head -1 | cut -d'(' -f2 | cut -d')' -f1; }
lines() { wc -l < "$1"; }
mode() { stat -Lc '%a %u:%g' "$1"; }
main() { grep "$1" /proc/1/limits | awk '{ print $(NF-2), $(NF-1) }'; }
`;

const variable = (name: string) => `echo "\${${name}-unset}"`;
const sysctl = (name: string) => `cat /proc/sys/${name.replaceAll('.', '/')}`;
const each = (words: string, toEntry: (word: string) => readonly [title: string, script: string]) =>
  Object.fromEntries(words.split(/\s+/).map(toEntry));

const counts = each('without-policy never retries', (name) => [`runs of ${name}`, `lines /notes/${name}`]);
const state = {
  'starts that its own file has': 'lines /own-starts',
  'finds an old PID file': 'works ls /met-pid-file',
  'a named volume keeps a file': 'works ls /fresh/kept',
  'an anonymous volume keeps a file': 'works ls /anonymous/kept',
  'tmpfs keeps a file': 'works ls /scratch/kept',
  'the resolver knows a bare name': 'resolves my_db. 127.0.0.11',
  'reaches a service': 'works get my_db:9200 host',
  'the limit of open files': "main 'open files'",
};
const ofImage = { 'starts that the image’s volume has': 'lines /data/starts' };

export const firstStart: Scripts = {
  app: {
    ...each(
      `VERSION NUMBER EMPTY UNSET DOLLARS LINES FROM_FILE FROM_FILE_AND_KEY FALLBACK FROM_IMAGE HOME HOSTNAME
        KUBERNETES_SERVICE_HOST KUBERNETES_PORT MY_DB_PORT`,
      (name) => [`the variable ${name}`, variable(name)],
    ),
    'the arguments': 'cat /words',
    'the working directory': 'readlink /proc/1/cwd',
    'the groups': "id -G | tr ' ' '\\n' | sort -n",
    'the capabilities': 'grep CapEff /proc/1/status',
    'the seccomp mode': 'grep Seccomp: /proc/1/status',
    'the umask': 'grep Umask /proc/1/status',
    'a token of Kubernetes': 'works ls /var/run/secrets/kubernetes.io',
    'the limit of locked memory': "main 'locked memory'",
    'the limit of core files': "main 'core file'",
    ...each(
      `net.ipv4.ip_forward net.core.somaxconn net.ipv4.tcp_keepalive_time kernel.msgmax fs.mqueue.msg_max
        net.ipv4.ip_unprivileged_port_start net.ipv4.ping_group_range`,
      (name) => [`the sysctl ${name}`, sysctl(name)],
    ),
    'the host name': 'hostname',
    'the full host name': 'hostname -f',
    ...each('app Shop_App front api.shop.test index.node index judge-none', (name) => [
      `listens at ${name}`,
      `works httpd -p $(address ${name} | grep . || echo none):$((4000 + $(lines /proc/net/tcp))) -h /www`,
    ]),
    ...each('my_db database judge-my_db-1 my_db.judge_default judge-my_db-1.judge_back', (name) => [
      `reaches ${name}`,
      `get ${name}:9200 peer | wc -l`,
    ]),
    ...each('quiet. web. judge-web-2. vpn. nobody.', (name) => [
      `127.0.0.11 knows ${name}`,
      `resolves ${name} 127.0.0.11`,
    ]),
    'the server of resolv.conf knows a bare name': 'resolves quiet.',
    'replicas that answer at a port that is not listed':
      "i=0; while [ $((i += 1)) -le 40 ]; do get $(lookup web. | sort | sed -n $((i % 3 + 1))'{p;q};$p'):8000 host; done | sort -u | wc -l",
    'addresses of three replicas': 'lookup web. | wc -l',
    'an extra host': "grep printer /etc/hosts | awk '{ print $1 }'",
    'the host’s name': 'grep -c host.docker.internal /etc/hosts',
    'the search domain': 'grep -c shop.test /etc/resolv.conf',
    'the resolver’s option': 'grep -c attempts:3 /etc/resolv.conf',
    'reaches its second network': 'works get vpn:81 host',
    ...each(
      `/key /settings.env /scripts/run /scripts/text /run/secrets/token /run/secrets/named /moved /page
        /etc/inline.conf /seed /seed/file /fresh /anonymous`,
      (file) => [`the mode of ${file}`, `mode ${file}`],
    ),
    'a secret': 'cat /run/secrets/token',
    'an inline config': 'cat /etc/inline.conf',
    'runs a shipped script': '/scripts/run',
    'writes to a read-only folder': 'works touch /scripts/new',
    'writes to a read-only volume': 'works touch /seed-again/new',
    'a missing folder': 'ls -A /absent | wc -l',
    'a volume’s first files': 'ls -A /seed',
    'a link among them': 'readlink /seed/link',
    'a volume with nocopy': 'ls -A /seed2 | wc -l',
    'the size of /dev/shm': "df -k /dev/shm | awk 'NR == 2 { print $2 }'",
    'the size of tmpfs': "df -k /scratch | awk 'NR == 2 { print $2 }'",
    'writes the files for later stages': 'works touch /fresh/kept /anonymous/kept /scratch/kept',
    ...state,
    ...counts,
    'a service waits for the image’s health check': 'head -1 /notes/after-healthy',
    'a service waits inside a shared network': 'head -1 /notes/behind',
    'a worker pauses for less than 8 s between its turns':
      'awk \'NR > 1 && $1 - last >= 20 { slow = 1 } { last = $1 } END { print slow ? "no" : "yes" }\' /notes/worker',
  },
  my_db: {
    'the user': 'id -u; id -G',
    'the variable HOME': variable('HOME'),
    'the program is the first process': 'head -c2 /proc/1/cmdline | grep -c sh',
    'gains privileges': 'grep NoNewPrivs /proc/self/status',
    'writes to a read-only root': 'works touch /data/new',
    'writes to its volume': 'works touch /seed/new',
    'reads its private key': 'cat /key',
    'the mode of its private key': 'stat -Lc "%a %u" /key',
    'the mode of a secret with a mode': 'stat -Lc %a /run/secrets/token',
    'the sysctl net.ipv4.ip_forward': sysctl('net.ipv4.ip_forward'),
    'the size of /dev/shm': "df -k /dev/shm | awk 'NR == 2 { print $2 }'",
    ...each('app Shop_App front api.shop.test index.node', (name) => [
      `reaches an unpublished port of ${name}`,
      `get ${name}:3000 host`,
    ]),
  },
  quiet: {
    'connections that nobody has made': "awk '/^Tcp: [0-9]/ { print $7 }' /proc/net/snmp",
    'the full host name': 'hostname -f',
    'a server sees it at the address of its name': 'works [ "$(get app:3000 peer)" = "$(lookup quiet.)" ]',
    'a replica sees it there too': 'works [ "$(get web:8000 peer)" = "$(lookup quiet.)" ]',
    'pings its own name': 'works ping -c1 -W1 quiet',
    'pings another service': 'works ping -c1 -W1 my_db',
    'reaches another network': 'works get vpn:81 host',
    'resolves a name of another network': 'resolves vpn.',
  },
  'image-says': { 'the user': 'id -u; id -g', 'the working directory': 'readlink /proc/1/cwd', ...ofImage },
  behind: { 'reaches its neighbour on loopback': 'works get 127.0.0.1:81 host' },
};

export const afterCrash: Scripts = { app: state };

export const afterPowerCut: Scripts = {
  app: {
    ...state,
    ...counts,
    'starts of a server without a policy': 'lines /notes/quiet',
    'a service waits inside a shared network': 'tail -1 /notes/behind',
  },
  'image-says': ofImage,
};

export const secondVersion: Scripts = {
  app: {
    ...state,
    ...counts,
    'the variable VERSION': variable('VERSION'),
    'an inline config': 'cat /etc/inline.conf',
    'the signal of a service with init': 'cat /notes/db-signals',
    'a signal that overrides the image’s': 'cat /notes/signals',
    'starts of an unchanged service': 'lines /notes/behind',
  },
  'image-says': ofImage,
};
