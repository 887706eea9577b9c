import { writeFileSync } from 'node:fs';
import t from 'tap';
import { isWatched, planChanges } from './plan-changes.ts';
import { readTriggers } from './read-triggers.ts';

const compose = (rules: string) => `
services:
  web:
    build: ./web
    develop: { watch: [${rules}] }
  worker: { build: ./worker, volumes: ["./prices:/prices:ro"] }
`;
const folder = t.testdir({
  'shop.yaml': '{ extends: cloud-x86_64, name: shop, compose: compose.yaml, manifests: [more] }',
  'compose.yaml': compose(`
      { path: ./web, action: sync, target: /app, ignore: [requirements.txt, "*.ini"] },
      { path: ./web, action: sync+restart, target: /etc/app, include: "*.ini" },
      { path: ./web/requirements.txt, action: rebuild }`),
  web: { Dockerfile: 'FROM scratch', '.dockerignore': 'notes' },
  worker: { Dockerfile: 'FROM scratch' },
  prices: { list: '1' },
  more: {},
});
const triggers = await readTriggers(`${folder}/shop.yaml`);
const plan = (name: string) => planChanges(triggers, [`${folder}/${name}`]);

t.test('planChanges follows the rules of develop.watch', async (t) => {
  const copies = [{ source: `${folder}/web/shop/views.py`, target: '/app/shop/views.py' }];
  t.same(plan('web/shop/views.py'), {
    applies: false,
    services: [{ service: 'web', copies, restarts: false, commands: [] }],
  });
  t.match(plan('web/app.ini').services, [
    { copies: { length: 1, 0: { target: '/etc/app/app.ini' } }, restarts: true },
  ]);
  t.ok(plan('web/requirements.txt').applies);
});

t.test('planChanges applies the recipe for all other inputs, and ignores the rest', async (t) => {
  for (const name of [
    'shop.yaml',
    'compose.yaml',
    'web/Dockerfile',
    'worker/a.py',
    'prices/list',
    'more/a.yaml',
  ])
    t.ok(plan(name).applies, name);
  for (const name of [
    'README.md',
    'web/notes/a',
    'web/.a.py.swp',
    'web/.git/index',
    'worker/node_modules/a',
    'keys/secret',
  ])
    t.same(
      [plan(name), isWatched(triggers, `${folder}/${name}`)],
      [{ applies: false, services: [] }, false],
      name,
    );
});

t.test('readTriggers names the line of a wrong rule', async (t) => {
  writeFileSync(`${folder}/compose.yaml`, compose('{ path: ./web, action: sync }'));
  await t.rejects(
    readTriggers(`${folder}/shop.yaml`),
    /compose.yaml, line 5: services.web.develop.watch\[0\]: needs a "target"/,
  );
});
