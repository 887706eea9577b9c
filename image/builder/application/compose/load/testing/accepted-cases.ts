/** Projects that both Compose and the loader accept. `compose-parity.long.test.ts` compares the results. */
import type { Comparison } from './compare-with-compose.ts';
import { type ProjectFiles, web } from './write-project.ts';

export interface ParityCase extends Omit<Comparison, 'files'> {
  readonly files: ProjectFiles;
}

/** In these texts, `%` stands for a dollar sign, which would begin a placeholder of TypeScript. */
const dollars = (text: string): string => text.replaceAll('%', '$');
const list = (key: string, items: readonly string[]): string[] => [
  `${key}:`,
  ...items.map((item) => `- ${item}`),
];
const environment = (values: readonly string[]): string =>
  web('environment:', ...values.map((value, index) => `  V${index}: ${dollars(value)}`));

const envFile = dollars(String.raw`# comment
PLAIN=a b  # comment
HASH=a#b
ONLY_HASH= # text
export EXPORTED = spaced
COLON: value
EMPTY=
SINGLE='a %PLAIN \n \' b' # comment
DOUBLE="a %PLAIN \n\t \" \\ \%PLAIN \x \0101 %%"
LINES="one
two"
REFERENCE=%{PLAIN}-%{UNSET:-default}-%FROM_SHELL
BACKSLASH=a\nb
FROM_SHELL
NOT_SET
dotted.name-1[0]=x
JSON={"a": "b"}
PLAIN=again
`);

const base = `services:
  db: { image: postgres }
  web:
    image: nginx
    command: one two
    entrypoint: [first]
    build: { context: ./a, args: [A=1, B=2] }
    environment: [A=1, B=2, C=3]
    labels: { a: b }
    ports: ["80:80", "53:53/udp"]
    volumes: ["./a:/a", "data:/data"]
    devices: ["/dev/a:/dev/x"]
    dns: 1.1.1.1
    cap_add: [CHOWN]
    extra_hosts: ["a:10.0.0.1"]
    depends_on: { db: { condition: service_healthy, required: false } }
    networks: { back: { aliases: [a] } }
    healthcheck: { test: [CMD, a], interval: 5s }
    logging: { driver: syslog, options: { a: b } }
volumes: { data: { labels: [a=b] } }
networks: { back: }
`;
const over = (...lines: string[]): ParityCase => ({
  files: { 'compose.yaml': base, 'compose.override.yaml': web(...lines) },
});
const profiles = `${web('depends_on: { b: { condition: service_started, required: false } }')}
  a: { image: a, profiles: [x, y], volumes: ["data:/data"] }
  b: { image: b, profiles: [z] }
volumes: { data: }`;

export const acceptedCases: Readonly<Record<string, ParityCase>> = {
  interpolation: {
    shell: { SET: 'value', EMPTY: '', DOLLAR: '$SET' },
    files: environment(
      [
        ...['SET', 'EMPTY', 'UNSET'].flatMap((name) =>
          ['', '-d', ':-d', '+d', ':+d'].map((operator) => `<%{${name}${operator}}>`),
        ),
        '%SET.%SET_',
        '%%SET',
        '%%%SET',
        '%DOLLAR',
        '%{SET:?no}%{EMPTY?no}',
        '%(date) %1 % 5%',
        '%{A:-%{B:-%{SET}}}/%{C:-c}',
        '%{A:-{"a":{"b":1}}}x',
        '%{A:-a}}',
        '%{A:-{}}',
        '%{A:-%%}',
        '%{SET:-%{A:?no}}',
        '%{A:-a:-b?c}',
        '%{A:-{a}',
        '%%{A:-%{SET}}',
        '%{A:-{{.Name}}}-%{SET}',
      ].map((value) => `'${value}'`),
    ),
  },
  scalars: {
    files: environment(
      'yes No on y true True ~ 22:22 0644 089 0x1F 0o17 0b11 1_000 +1 1.10 1.0 1e3 1e6 .5 5. 0.00001 12345678.9 1.2.3 9007199254740993 123456789012345678901234 _1'
        .split(' ')
        .concat('!!str 010', '!!int "7"', '!!binary aGk='),
    ),
  },
  'env files': {
    shell: { FROM_SHELL: 'shell' },
    files: {
      'compose.yaml': web(
        'env_file: [a.env, { path: raw.env, format: raw }, { path: no.env, required: false }, b.env]',
        'environment: [HASH=own, EMPTY, IN_DOT_ENV, OWN=own]',
        'label_file: labels',
        'labels: [a=own, bare]',
      ),
      'a.env': envFile,
      'b.env': dollars('COLON=later %COLON\nSEES=%OWN %IN_DOT_ENV\n'),
      'raw.env': '# comment\nRAW="a $b" # c\n  INDENTED= x \nFROM_SHELL\n',
      '.env': 'IN_DOT_ENV=dot\nFROM_SHELL=hidden\n',
      labels: 'a=file\nb.c="d $FROM_SHELL"\n',
    },
  },
  'BOM and CRLF': {
    files: {
      'compose.yaml': `\ufeff${web('env_file: .env', 'user: $A', 'command: |', '  a', '  b')}`.replaceAll(
        '\n',
        '\r\n',
      ),
      '.env': `\ufeffA=1\n${envFile}`.replaceAll('\n', '\r\n'),
    },
  },
  ports: {
    files: web(
      ...list('ports', [
        '22:22',
        '80',
        '8080:80',
        '8080:80',
        '53:53/UDP',
        '3000-3002',
        '9000-9002:7000-7002/sctp',
        '8000-8009:81',
        '127.0.0.1:82:82',
        '127.0.0.1::83',
        '"[::1]:84:84"',
        '"::1:85:85"',
        '":86"',
        '0:87',
        '{ target: "88", published: 8088, host_ip: 10.0.0.1, protocol: udp, mode: host, name: a }',
        '{ target: 89, published: 90-99 }',
      ]),
      'expose: [80, "81/udp", 90-92]',
    ),
  },
  mounts: {
    files: `${web(
      ...list('volumes', [
        '/anonymous',
        'data:/a/',
        'data:/b:ro,nocopy',
        './x:/c:ro',
        '../y/:/d:z,rshared',
        '~/z:/e',
        '.:/f',
        '/etc//x/:/g:cached',
        '.hidden:/h:ro,rw',
        "'C:\\data:/i'",
        'old:/m',
        'folder:/n',
        '{ type: bind, source: x, target: /j/../k, read_only: yes }',
        '{ type: tmpfs, target: /l, tmpfs: { size: 1.5m, mode: 01777 } }',
        '{ type: volume, source: data, target: /o, volume: { subpath: a } }',
      ]),
      'devices: [/dev/a, "/dev/b:/dev/c", "/dev/d:/dev/e:r", { source: /dev/f, target: /dev/g }]',
      'tmpfs: /run:size=1m',
      'secrets: [a, { source: b, target: c, mode: 0440, uid: "1" }]',
      'configs: [a, { source: b, target: /b, mode: "0555" }, c]',
    )}volumes:
  data:
  unused:
  old: { external: { name: other } }
  folder: { driver: local, driver_opts: { o: bind, type: none, device: ./f, n: 1 } }
secrets: { a: { file: a.txt }, b: { environment: S } }
configs: { a: { content: $S }, b: { external: true }, c: { environment: S } }`,
    shell: { S: 'text' },
  },
  'types from variables': {
    shell: { YES: 'yes', TWO: '2' },
    files: web(
      'privileged: $YES',
      'tty: on',
      'init: "TRUE"',
      'read_only: no',
      'scale: $TWO',
      'cpus: 0.$TWO',
      'mem_limit: $TWO gb',
      'mem_reservation: 1000',
      'shm_size: 64MiB',
      'stop_grace_period: 1h1m1.5s',
      'restart: no',
      'group_add: [20, audio]',
      'sysctls: [a.b=1]',
      'annotations: { a: 1, b: }',
      'healthcheck: { test: exit 0, retries: $TWO, timeout: 500ms, start_period: 1d, interval: 0s }',
      'extra_hosts: { a: 10.0.0.1, b: ["[::1]", 10.0.0.2] }',
      'build: { args: [TWO, UNSET], target: a }',
    ),
  },
  commands: {
    files: `services:\n${[
      '',
      ' a  b ',
      `a "b c" 'd "e"' f\\ g`,
      `a "" '' b""c`,
      'a && b',
      'a 2>b',
      'a;b',
      'a "b\\"\\n" \'\\n\' \\t',
      'a $$(b "c" d) e',
      'a `b c` d',
      'a #b',
      'a\n b',
      'sh -c "a | (b)"',
      "a --b='c d'",
    ]
      .map((command, index) => `  s${index}: { image: a, command: ${JSON.stringify(command)} }\n`)
      .join('')}`,
  },
  'anchors and documents': {
    files: `x-a: &a { image: a, user: a, environment: &e { A: a } }
x-b: &b { <<: *a, user: b, hostname: b }
services:
  one: { restart: always, <<: [*b, *a] }
  two: { user: own, <<: *b, environment: { <<: *e, B: b }, command: [
"a",
"b" ] }
---
services: { one: { user: later } }
`,
  },
  'implied dependencies': {
    files: `version: "2"\n${web('links: [a, "b:alias"]', 'volumes_from: ["c:ro", "container:x"]', 'depends_on: [a]')}
  a: { image: a, network_mode: "service:b", pid: "service:c" }
  b: { image: a, network_mode: host }
  c: { image: a, networks: [default, back], deploy: { replicas: 2, resources: { limits: { cpus: "0.5", memory: 1G } } } }
networks: { back: { internal: true }, default: { name: main } }`,
  },
  merging: over(
    'command: [three]',
    'entrypoint:',
    'build: { args: { B: 3 } }',
    'environment: { B: 4, C: }',
    'labels: [c=d]',
    'ports: [{ target: 80, published: "80", name: a }, 81]',
    'volumes: ["./b:/a:ro"]',
    'devices: ["/dev/b:/dev/x"]',
    'dns: [8.8.8.8, 1.1.1.1]',
    'cap_add: [CHOWN, KILL]',
    'extra_hosts: { a: 10.0.0.2 }',
    'depends_on: { db: { condition: service_started } }',
    'networks: [default, back]',
    'healthcheck: { test: b }',
    'logging: { driver: local }',
  ),
  'merging short forms': over('build: ./b', 'depends_on: [db]', 'logging: { options: { c: d } }'),
  'reset and override': over(
    'ports: !override ["90:90"]',
    'volumes: !reset []',
    'build: !reset',
    'labels: { a: !reset null }',
    'healthcheck: !override { test: c }',
    'depends_on: { db: !reset {} }',
    'user: !reset',
  ),
  extends: {
    files: {
      'compose.yaml': `${web('extends: middle', 'ports: !override [81]', 'environment: { C: c }', 'dns: !reset')}
  middle: { extends: { file: sub/base.yaml, service: base }, volumes: ["./own:/own"], command: b }`,
      'sub/base.yaml': `services:
  base: { extends: { file: ../other/root.yaml, service: root }, build: ., ports: [80], env_file: a.env }
  unused: { extends: missing }`,
      'sub/a.env': 'A=a\n',
      'other/root.yaml': 'services: { root: { volumes: ["./x:/x"], command: a, dns: 1.1.1.1 } }',
    },
  },
  include: {
    files: {
      'compose.yaml': `include:
  - sub/compose.yaml
  - { path: [b/one.yaml, b/two.yaml], project_directory: c, env_file: b/values }
${web('depends_on: [a]')}  a: { user: outer }`,
      '.env': 'OUTER=outer\n',
      'sub/.env': 'OUTER=hidden\nINNER=inner\n',
      'sub/a.env': 'IN_FILE=$INNER-$OUTER\n',
      'sub/compose.yaml': `name: other
include: [deep/compose.yaml]
services: { a: { image: $OUTER-$INNER, build: {}, env_file: a.env, environment: [INNER], volumes: ["./x:/x", "data:/d"] } }
volumes: { data: }`,
      'sub/deep/compose.yaml': 'services: { deep: { image: $INNER, build: . } }',
      'b/one.yaml': 'services: { b: { image: $B, volumes: ["./x:/x"] } }',
      'b/two.yaml': 'services: { b: { user: two } }',
      'c/empty': '',
      'b/values': 'B=b\n',
    },
  },
  'no profile': { files: profiles },
  'one profile': { files: profiles, profiles: ['y'], shell: { COMPOSE_PROFILES: 'z' } },
  'all profiles': { files: profiles, profiles: ['*'] },
  'profiles from .env': { files: { 'compose.yaml': profiles, '.env': 'COMPOSE_PROFILES=x, z\n' } },
  'name in the file': { files: `name: $N\n${web('user: $COMPOSE_PROJECT_NAME')}`, shell: { N: 'My.App' } },
  'name in .env': { files: { 'compose.yaml': `name: a\n${web()}`, '.env': 'COMPOSE_PROJECT_NAME=b\n' } },
};
