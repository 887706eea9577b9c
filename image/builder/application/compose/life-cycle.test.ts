/** The builder's decisions about the life of services. `like-docker.long.test.ts` runs the result. */
import { chmodSync, readFileSync } from 'node:fs';
import t from 'tap';
import { dockerRulesOf } from '../../../../runtime/kubernetes/api/docker-rules.ts';
import { listAt, objectAt } from '../../../../runtime/kubernetes/api/objects/read-path.ts';
import { architectureOf } from '../../../base/architecture.ts';
import { addImage, tarOf, writeIndex } from '../../containers/testing/write-layout.ts';
import { openCompose } from './testing/open-compose.ts';

/** A line for a mock engine. Each build gets another ID. */
const writeId = `for word; do case $word in --iidfile=*) echo $$ >"\${word#*=}";; esac; done`;

t.setTimeout(300_000);

const rulesIn = (workload: unknown) => dockerRulesOf(objectAt(workload, 'spec', 'template'));

t.test('a service may finish unless its policy or its role says that it must run', async (t) => {
  const cases = {
    usual: ['', true],
    failure: ['restart: "on-failure:3"', true],
    none: ['restart: always, deploy: { restart_policy: { condition: none } }', true],
    always: ['restart: unless-stopped', undefined],
    any: ['deploy: { restart_policy: { condition: any } }', undefined],
    server: ['ports: ["81:80"]', undefined],
    awaited: ['healthcheck: { test: "true" }', undefined],
    waiting: ['depends_on: { awaited: { condition: service_healthy } }', true],
  } as const;
  const lines = Object.entries(cases).map(([name, [keys]]) => `  ${name}: { image: a:1, ${keys} }`);
  const { find, warnings } = await openCompose(t).render(`services:\n${lines.join('\n')}`);
  t.strictSame(warnings, []);
  for (const [name, [, expected]] of Object.entries(cases))
    t.equal(rulesIn(find(`Deployment ${name}`))?.containers[name]?.mayFinish, expected, name);
});

t.test('x-trivet gives a service a schedule, or a restart when it is unhealthy', async (t) => {
  const { render } = openCompose(t);
  const { find, pod, titles } = await render(`services:
  night: { image: a:1, volumes: [d:/d], x-trivet: { schedule: "30 2 * * *" } }
  web: { image: a:1, healthcheck: { test: ok, start_period: 40s }, x-trivet: { restartUnhealthy: true } }
volumes: { d: }`);
  t.hasStrict(find('CronJob night'), { spec: { schedule: '30 2 * * *', concurrencyPolicy: 'Forbid' } });
  t.strictSame(
    titles.filter((one) => one.endsWith(' night')),
    ['CronJob night'],
  );
  t.has(pod('web'), { containers: [{ livenessProbe: { initialDelaySeconds: 40, failureThreshold: 9 } }] });
  const one = (extension: string) => render(`services:\n  a: { image: a:1, x-trivet: { ${extension} } }`);
  await t.rejects(one('schedule: nightly'), /line 2: services.a.x-trivet.schedule/);
  await t.rejects(one('schedule: "@daily", once: true'), /also runs once/);
  t.match((await one('restartUnhealthy: true')).warnings, [/has a health check/]);
});

t.test('start_interval checks a starting service more often, and restarts none by itself', async (t) => {
  const check = 'image: a:1, healthcheck: { test: ok, start_period: 40s, start_interval: 2s }';
  const { pod } = await openCompose(t).render(`services:
  plain: { ${check} }
  strict: { ${check}, x-trivet: { restartUnhealthy: true } }`);
  const probes = (failureThreshold: number) => ({
    containers: [
      { startupProbe: { periodSeconds: 2, failureThreshold }, readinessProbe: { periodSeconds: 10 } },
    ],
  });
  t.has(pod('plain'), probes(2 ** 31 - 1));
  t.has(pod('strict'), probes((40 + 3 * 30) / 2));
});

t.test('limits that cannot work are named', async (t) => {
  const one = (keys: string) => openCompose(t).render(`services:\n  a: { image: a:1, ${keys} }`);
  await t.rejects(one('ulimits: { files: 9 }'), /ulimits.files: use one of/);
  await t.rejects(one('ulimits: { nofile: { soft: 9, hard: 8 } }'), /ulimits.nofile: write a whole number/);
  await t.rejects(one('ports: ["10000-20000:20000-30000/udp"]'), /can publish 4000 ports/);
  await t.rejects(one('volumes: [/data], scale: 2'), /would share the volume at .data.* named a-data/);
  const { find, warnings } = await one(
    'sysctls: { vm.max_map_count: 9 }, ulimits: { memlock: -1 }, platform: ""',
  );
  t.match(warnings, [/vm.max_map_count.*whole machine/]);
  t.strictSame(rulesIn(find('Deployment a'))?.containers.a?.ulimits, { memlock: { soft: -1, hard: -1 } });
});

t.test('the volumes, the user and the health check of a built image count', async (t) => {
  const { render, at, write } = openCompose(t);
  const config = { User: 'web', Volumes: { '/books': {} }, Healthcheck: { Test: ['CMD', 'ok'] } };
  const tar = tarOf(['etc/', { name: 'etc/passwd', content: Buffer.from('web:x:101:102::/:/bin/false') }]);
  writeIndex(at('layout'), [addImage(at('layout'), [{ tar }], { config })]);
  write({
    'app/Dockerfile': 'FROM scratch',
    'bin/docker': `#!/bin/sh\n${writeId}\necho $1 >> ${at('calls')}\n[ $1 != save ] || tar -cf $3 -C ${at('layout')} .`,
  });
  const architecture = architectureOf('x86_64');
  const built = await render('services: { a: { build: app } }', '', { architecture });
  const archived = await render(
    'services: { a: {image: a:1} }',
    'images: [{ name: a, reference: a:1, archive: layout }]',
  );
  for (const { titles, pod } of [built, archived]) {
    t.ok(titles.includes('PersistentVolumeClaim a-books'));
    t.has(pod('a'), {
      containers: [{ securityContext: { runAsUser: 101 }, readinessProbe: { exec: { command: ['ok'] } } }],
    });
  }
  t.equal(readFileSync(at('calls'), 'utf8'), 'info\nbuildx\nbuild\nsave\n', 'the engine builds once');
});

t.test('a build gets its secrets, its contexts, and the new image of its base', async (t) => {
  const { render, at, write } = openCompose(t);
  const leaked = tarOf([{ name: '.env', content: Buffer.from('TOKEN=of-the-base') }, 'program']);
  writeIndex(at('layout'), [addImage(at('layout'), [{ tar: leaked }])]);
  write({
    'base/Dockerfile': 'FROM scratch',
    'base/.env': 'TOKEN=of-the-base',
    'app/Dockerfile': 'ARG TAG=latest\nFROM shop-base:$TAG AS tools',
    'shared/file': '',
    token: 'token',
    'bin/docker': `#!/bin/sh\n${writeId}\n[ $1 != build ] || echo $* >> ${at('calls')}\n[ $1 != save ] || tar -cf $3 -C ${at('layout')} .`,
  });
  const file = `services:
  app: { build: { context: app, secrets: [{ source: token, target: npm }], additional_contexts: [more=./shared] } }
  base: { image: shop-base, build: base }
secrets: { token: { file: ./token } }`;
  const architecture = architectureOf('x86_64');
  const { recipe } = await render(file, '', { architecture });
  const [base = '', app = '', ...more] = readFileSync(at('calls'), 'utf8').trim().split('\n');
  t.strictSame(more, []);
  const [, tag] = /--tag=(\S+) .*base$/.exec(base) ?? [];
  for (const word of [
    '--load',
    `--build-context=shop-base=docker-image://${tag}`,
    `--build-context=more=${at('shared')}`,
    `--secret=id=npm,src=${at('token')}`,
  ])
    t.ok(app.split(' ').includes(word), word);
  const archive = recipe.images.find(({ name }) => name === 'app')!.archive!;
  t.notMatch(readFileSync(archive, 'latin1'), /of-the-base/, 'the base’s login does not ship in the result');
  const cyclic = file.replace(
    'build: base }',
    'build: { context: base, additional_contexts: [a=service:app] } }',
  );
  await t.rejects(render(cyclic, '', { architecture }), /line 3: .*does not build on base/);
});

t.test('a private file keeps its mode, and belongs to the service’s user', async (t) => {
  const { render, at, write } = openCompose(t);
  write({ key: 'key' });
  chmodSync(at('key'), 0o600);
  const { pod } = await render(`services:
  root: { image: a:1, volumes: [./key:/key:ro] }
  user: { image: a:1, user: "7:8", volumes: [./key:/key:ro] }`);
  t.has(pod('root'), { volumes: [{ secret: { items: [{ mode: 0o600 }] } }] });
  t.strictSame(listAt(pod('root'), 'initContainers'), []);
  t.equal(listAt(listAt(pod('user'), 'initContainers').at(-1), 'args').at(-1), '7:8');
});

t.test('the recipe’s variables stay as they were typed', async (t) => {
  const { find, pod } = await openCompose(t).render(
    'services: { a: { image: "a:$TAG", environment: { PIN: $PIN, NONE: $NONE, YES: $YES } } }',
    'compose:\n  files: compose.yaml\n  variables: { TAG: 2.10, PIN: 0012, YES: True, NONE: }',
  );
  t.has(pod('a'), { containers: [{ image: 'docker.io/library/a:2.10' }] });
  t.strictSame(find('Secret a-').stringData, { PIN: '0012', NONE: '', YES: 'True' });
});

t.test('the summary has the ports, the volumes, and the services that a trial cannot judge', async (t) => {
  const { compose } = await openCompose(t).render(`services:
  web: { image: a:1, ports: ["8080:80", "127.0.0.1:9:9", "5000-5002:5000-5002/udp"], volumes: [db:/db] }
  worker: { image: a:1, volumes: [/mnt/nas:/photos] }
volumes: { db: }
x-trivet: { volumes: { db: { size: 9Gi, class: local } } }`);
  t.strictSame(compose, {
    ports: [
      { port: '8080/tcp', service: 'web' },
      { port: '5000-5002/udp', service: 'web' },
    ],
    volumes: [
      { claim: 'db', size: '9Gi', copies: '1', content: 'from the image of web' },
      {
        claim: 'path-mnt-nas',
        size: 'grows',
        copies: '2 if the site can fail over',
        content: 'empty, not the files of /mnt/nas',
      },
    ],
    unjudged: ['worker'],
  });
});
