import t from 'tap';
import { openLoader, web } from '../testing/write-project.ts';

await t.test('a later file merges maps, joins lists, and replaces commands and equal targets', async (t) => {
  const { web: service } = await openLoader(t).load({
    'compose.yaml': web('command: a', 'environment: [A=1, B=1]', 'dns: a', 'volumes: [/a:/x]', 'ports: [80]'),
    'compose.override.yaml': web(
      'command: b',
      'environment: { B: }',
      'dns: [b, a]',
      'volumes: [/b:/x]',
      'ports: [80]',
    ),
  });
  t.strictSame([service.command, service.environment, service.dns], [['b'], { A: '1', B: null }, ['a', 'b']]);
  t.strictSame([service.volumes?.map(({ source }) => source), service.ports?.length], [['/b'], 1]);
});

await t.test('!reset removes a value, and !override replaces it', async (t) => {
  const { project, web: service } = await openLoader(t).load({
    'compose.yaml': `${web('dns: a', 'environment: [A=1, B=1]', 'user: a', 'command: a')}  db: { image: a }`,
    'compose.override.yaml': `${web('dns: !override b', 'environment: { A: !reset }', 'user: !reset', 'command:')}  db: !reset`,
  });
  t.strictSame(Object.keys(project.services), ['web']);
  t.strictSame(service, { image: 'nginx', dns: ['b'], environment: { B: '1' }, networks: { default: null } });
});

await t.test('extends resolves paths against the file that has them', async (t) => {
  const { web: service, directory } = await openLoader(t).load({
    'compose.yaml': web('command: first'),
    'compose.override.yaml': web('extends: { file: sub/base.yaml, service: base }'),
    'sub/base.yaml': 'services: { base: { extends: root, build: . }, root: { env_file: a.env, command: b } }',
    'sub/a.env': 'A=1',
  });
  t.strictSame(service.build, { context: `${directory}/sub`, dockerfile: 'Dockerfile' });
  t.strictSame([service.environment, service.command, service.extends], [{ A: '1' }, ['b'], undefined]);
});

await t.test('an included project has its own folder and .env', async (t) => {
  const { project, directory } = await openLoader(t).load({
    'compose.yaml': `include: [sub/compose.yaml]\n${web('links: [db]', 'user: a$B')}`,
    '.env': 'A=outer',
    'sub/.env': 'A=inner\nB=inner',
    'sub/compose.yaml': 'services: { db: { image: $A-$B, build: {} } }',
  });
  t.match(project.services.db, { image: 'outer-inner', build: { context: `${directory}/sub` } });
  t.equal(project.services.web?.user, 'a');
  t.strictSame(project.services.web?.depends_on, {
    db: { condition: 'service_started', required: true, restart: true },
  });
});

await t.test('a file that is included twice counts once', async (t) => {
  const { project } = await openLoader(t).load({
    'compose.yaml': `include: [a.yaml, b.yaml]\n${web()}`,
    'a.yaml': 'include: [db.yaml]',
    'b.yaml': 'include: [db.yaml]',
    'db.yaml': 'services: { db: { image: a, ports: [1], command: a } }',
  });
  t.strictSame([project.services.db?.ports?.length, project.services.db?.command], [1, ['a']]);
});
