import path from 'node:path';
import t from 'tap';
import { findComposeFiles } from './load-project.ts';
import { refusedCases } from './testing/refused-cases.ts';
import { openLoader, openProjects, web } from './testing/write-project.ts';

await t.test('loadProject gives the long forms, with bytes, seconds and absolute paths', async (t) => {
  const lines = [
    'command: serve --title "a b" "$(X)"',
    'ports: [22:22, "[::1]:53-54:63-64/udp"]',
    'volumes: [./site:/site/:ro, data:/data, /etc/a:/a]',
    'secrets: [{ source: key, mode: 0440 }]',
    'environment: { A: yes, B: 7, C: }',
    'privileged: no',
    'mem_limit: 1.5k',
    'healthcheck: { test: "true", interval: 1m1.5s }',
    'x-trivet: { https: 80 }',
  ];
  const rest = 'volumes: { data:, unused: }\nsecrets: { key: { environment: KEY } }\nx-own: [1]';
  const text = web(...lines) + rest;
  const { project, directory } = await openLoader(t).load(text, { variables: { KEY: 'k' } });
  t.strictSame(project, {
    name: 'app',
    services: {
      web: {
        image: 'nginx',
        command: ['serve', '--title', 'a b', '$(X)'],
        ports: [
          { target: 22, published: '22', protocol: 'tcp' },
          { target: 63, published: '53', protocol: 'udp', host_ip: '::1' },
          { target: 64, published: '54', protocol: 'udp', host_ip: '::1' },
        ],
        volumes: [
          { type: 'bind', source: `${directory}/site`, target: '/site', read_only: true, isRelative: true },
          { type: 'volume', source: 'data', target: '/data' },
          { type: 'bind', source: '/etc/a', target: '/a', isRelative: false },
        ],
        secrets: [{ source: 'key', target: '/run/secrets/key', mode: 0o440 }],
        environment: { A: 'yes', B: '7', C: null },
        privileged: false,
        mem_limit: 1536,
        healthcheck: { test: ['CMD-SHELL', 'true'], interval: 61.5 },
        networks: { default: null },
        'x-trivet': { https: 80 },
      },
    },
    networks: { default: { name: 'app_default' } },
    volumes: { data: { name: 'app_data' } },
    secrets: { key: { name: 'app_key', environment: 'KEY', content: 'k' } },
    configs: {},
    'x-own': [1],
  });
});

await t.test('loadProject prefers the recipe to the shell, and the shell to .env', async (t) => {
  const files = { 'compose.yaml': web('user: $A $B $C $D $D'), '.env': 'A=file\nB=file\nC=file-$A\n' };
  const options = {
    variables: { A: 'recipe' },
    shell: { A: 'shell', B: 'shell', C: undefined, E: 'unused' },
  };
  const loaded = await openLoader(t).load(files, options);
  t.equal(loaded.web.user, 'recipe shell file-recipe  ');
  t.strictSame(loaded.shellVariables, ['B']);
  t.equal(loaded.warnings.length, 1);
  t.match(loaded.warnings[0], 'compose.yaml, line 4: services.web.user: the variable D is not set');
});

await t.test('loadProject reads no .env if other env files are named', async (t) => {
  const files = { 'compose.yaml': web('user: a$A'), '.env': 'A=file' };
  t.equal((await openLoader(t).load(files, { envFiles: [] })).web.user, 'a');
});

await t.test('loadProject reads UTF-16, a byte order mark and CRLF', async (t) => {
  const windows = (text: string) => `\ufeff${text.replaceAll('\n', '\r\n')}`;
  const { web: service } = await openLoader(t).load({
    'compose.yaml': windows(web('env_file: .env', 'user: $A')),
    '.env': Buffer.from(windows('A=ä\nB="b"\n'), 'utf16le'),
  });
  t.strictSame([service.user, service.environment], ['ä', { A: 'ä', B: 'b' }]);
});

await t.test('loadProject keeps only the services of active profiles', async (t) => {
  const { load } = openLoader(t);
  const text = `${web()}  a: { image: a, profiles: [x] }\n  b: { profiles: [y], env_file: missing }`;
  const namesWith = async (options: object) => Object.keys((await load(text, options)).project.services);
  t.strictSame(await namesWith({}), ['web']);
  t.strictSame(await namesWith({ shell: { COMPOSE_PROFILES: 'z, x' } }), ['web', 'a']);
  t.strictSame(await namesWith({ profiles: ['x'], shell: { COMPOSE_PROFILES: 'y' } }), ['web', 'a']);
});

await t.test('loadProject warns where Compose changes a value silently', async (t) => {
  const loaded = await openLoader(t).load(web('command: a && b', 'environment: { V: 1.10, D: 2024-01-02 }'));
  t.strictSame([loaded.web.command, loaded.web.environment], [['a'], { V: '1.1', D: '2024-01-02' }]);
  t.match(loaded.warnings, [/line 4: .*write sh -c/, /line 5: services.web.environment.V: .*in quotes/]);
});

await t.test('loadProject warns of a no-break space in a command', async (t) => {
  const { warnings } = await openLoader(t).load(web('command: a\u00a0b'));
  t.match(warnings, [/line 4: services.web.command: a no-break space/]);
});

await t.test('loadProject treats __proto__ as an ordinary name', async (t) => {
  const text = `${web('environment: [__proto__=a, toString]', '__proto__: { user: root }', 'hostname: a$constructor')}`;
  const { web: service } = await openLoader(t).load({ 'compose.yaml': text, 'compose.override.yaml': text });
  t.equal(JSON.stringify(service.environment), '{"__proto__":"a","toString":null}');
  t.strictSame([service.user, service.hostname], [undefined, 'a']);
});

await t.test('placeOf names the file and line in which a value was written', async (t) => {
  const { placeOf } = await openLoader(t).load({
    'compose.yaml': web('extends: { file: sub/base.yaml, service: base }', 'ports:', '- 1-3', '- 80'),
    'compose.override.yaml': web('environment:', '- A=1'),
    'sub/base.yaml': 'x-a: &a\n  user: a\nservices:\n  base:\n    <<: *a\n',
  });
  const at = (...keys: (string | number)[]) => placeOf(['services', 'web', ...keys]);
  t.equal(at('ports', 3, 'target'), 'compose.yaml, line 7: services.web.ports[1]');
  t.equal(at('environment', 'A'), 'compose.override.yaml, line 5: services.web.environment.A');
  t.equal(at('user'), 'sub/base.yaml, line 2: services.base.user');
  t.equal(at('missing', 0), 'compose.yaml, line 2: services.web');
});

await t.test('loadProject names the place and the correction of each mistake', async (t) => {
  const { refusalOf } = openLoader(t);
  for (const [files, message] of refusedCases) t.match(await refusalOf(files), message, message);
  t.match(await refusalOf(web('user: !secret a')), 'a value that begins with ! needs quotes');
  t.match(await refusalOf(`include: [oci://a/b]\n${web()}`), 'remote files are not read');
  t.match(await refusalOf(`${web('secrets: [a]')}secrets: { a: { environment: A } }`), '"A" is not set');
});

await t.test('messages show neither the value of a variable nor the content of an env file', async (t) => {
  const { refusalOf, load } = openLoader(t);
  const lines = [
    ...['ports', 'networks', 'depends_on', 'links', 'secrets', 'extra_hosts'].map((key) => `${key}: [$S]`),
    ...['tty', 'cpus', 'env_file', 'extends'].map((key) => `${key}: $S`),
    'volumes: ["$S:/a"]',
    `user: \${A:?$S}`,
  ];
  const envFiles = ['hunter2 x', 'A="hunter2', `A=\${hunter2`, `A=\${hunter2?}`];
  for (const files of [
    ...lines.map((line) => web(line)),
    ...envFiles.map((text) => ({ 'compose.yaml': web(), '.env': text })),
  ])
    t.notMatch(await refusalOf(files, { shell: { S: 'hunter2' } }), /hunter2|accepted/);
  const { warnings } = await load({ 'compose.yaml': web(), '.env': 'PASSWORD=a$hunter2' });
  t.match(warnings, [/^\.env, line 1: .*single quotes$/]);
  t.notMatch(warnings[0], 'hunter2');
});

await t.test('findComposeFiles finds the preferred file and its override file', async (t) => {
  const write = openProjects(t);
  const find = async (...names: string[]) => {
    const found = await findComposeFiles(write(Object.fromEntries(names.map((name) => [name, '']))));
    return found.map((file) => path.basename(file));
  };
  t.strictSame(await find('docker-compose.yml', 'compose.yaml'), ['compose.yaml']);
  t.strictSame(await find('compose.yml', 'compose.override.yml'), ['compose.yml', 'compose.override.yml']);
  t.strictSame(await find('compose.override.yml'), []);
});
