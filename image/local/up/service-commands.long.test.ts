/** `ps`, `logs`, `exec`, `run`, `stop`, `start` and `restart` work on a Compose project of two nodes. */
import { randomBytes } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import t from 'tap';
import { summarize } from '../../../runtime/testing/command.ts';
import { until } from '../../../runtime/testing/until.ts';
import { withNodes } from './testing/up-cluster.ts';
import { openWorkstation } from './testing/workstation.ts';

const timeout = 1_800_000;
t.setTimeout(timeout);

const composeOf = (version: number): string => `
x-image: &image { image: "trivet.local/box:1", stop_grace_period: 1s }
services:
  my_db:
    <<: *image
    command: [sh, -c, "echo db-${version} >>/data/starts; echo db-${version} is up; exec httpd -f -p 80 -h /data"]
    environment: { WORD: "a $$b" }
    ports: ["8080:80"]
    volumes: ["data:/data"]
    depends_on: { migrate: { condition: service_completed_successfully } }
  migrate: { <<: *image, command: [echo, "${version}"] }
  host: { <<: *image, network_mode: host, command: [sleep, "9999"] }
  vpn:
    <<: *image
    cap_add: [NET_ADMIN]
    command: [sh, -c, "ip route add 10.9.9.0/24 dev lo && exec sleep 9999"]
  web:
    <<: *image
    stop_grace_period: 20s
    depends_on: [my_db]
    command:
      - sh
      - -c
      - |
        trap 'sleep 3; wget -qO- my_db/inits >/saved; exit' TERM
        echo start >>/own; echo web is up; sleep 9999 & wait
  init:
    <<: *image
    command: [sh, -c, "echo init >>/data/inits"]
    volumes: ["data:/data"]
  nightly:
    <<: *image
    command: [echo, report]
    x-trivet: { schedule: "0 3 29 2 *" }
volumes: { data: {} }
`;
const recipe = `
extends: cloud-x86_64
name: shop
compose: compose.yaml
release: { stableSeconds: 5 }
images:
  - name: box
    debian: [busybox-static]
    command: [/usr/bin/busybox]
`;

t.test('the everyday commands', { ...withNodes, timeout }, async (t) => {
  const folder = t.testdir({ 'shop.yaml': recipe, 'compose.yaml': composeOf(1) });
  const { up, trivet, command } = openWorkstation(t);
  const say = async (line: string) => summarize(await command.run(line));
  const sh = async (how: string, service: string, script: string) =>
    (await trivet(how, service, ...(how === 'exec' ? ['busybox'] : []), 'sh', '-c', script)).out;
  const stateOf = async (name: string) => JSON.parse(await command.output(['ps', '--json', name]))[0].state;
  /** Runs a shell line in which `trivet` is the command. */
  const pipe = (line: string, wrapper = ['sh', '-c']) =>
    command
      .with({ prefix: ['sh', '-c', `export TRIVET="$0"; cd '${folder}'; ${wrapper.join(' ')} '${line}'`] })
      .run([]);
  const { nodes } = await up(`${folder}/shop.yaml`, '--offline', '--nodes=2', '--timeout=900');

  const countSettled = async () => (await say('ps')).match(/ (running|finished) +node/g)?.length;
  await until('all have started', async () => (await countSettled()) === 6, 120);
  const table = await command.output('ps');
  t.match(
    table,
    /^init +finished .*\nmigrate +finished .*\nmy-db +running +node-\d +0 +8080->80\/tcp +[\w-]+:1\nnightly +scheduled +\S+\nvpn +running .*\nweb +running /m,
  );
  t.has(await trivet('logs', 'my_db'), { code: 0, out: 'db-1 is up\n' });
  t.match(await say('logs --all'), /my-db +\| db-1 is up/);
  t.match(await say('logs wep'), /^1 .*no service "wep". Did you mean web\?/s);
  t.has(await trivet('exec', 'my_db', 'busybox', 'sh', '-c', 'echo "$WORD"; echo e >&2; exit 7'), {
    code: 7,
    out: 'a $b\n',
  });
  t.match(await say('exec web absent'), /^1 .*did not run.*absent/s);

  writeFileSync(`${folder}/bob.pub`, await command.output(['operators', 'key', '--keys', `${folder}/bob`]));
  await command.output(['operators', 'add', 'bob', `${folder}/bob.pub`, '--role=read']);
  const asBob = (name: string, ...words: string[]) =>
    trivet(name, '--server', nodes[0]!.server, '--keys', `${folder}/bob`, ...words);
  t.has(await asBob('ps'), { code: 0, out: table });
  for (const name of ['exec', 'run', 'stop'])
    t.match(await asBob(name, 'web', 'web'), { code: 1, err: /is forbidden/ }, `a reader cannot ${name}`);

  const bytes = randomBytes(8 * 2 ** 20);
  writeFileSync(`${folder}/in`, bytes);
  for (const words of ['exec web busybox cat', 'run web cat']) {
    t.has(await pipe(`$TRIVET ${words} <in | (sleep 2; cat) >out`), { code: 0 });
    t.ok(readFileSync(`${folder}/out`).equals(bytes), `${words} passes each byte to a slow reader`);
  }
  for (const words of ['exec web busybox tty', 'run web tty'])
    t.match(
      (await pipe(`$TRIVET ${words}`, ['script', '-qe', '/dev/null', '-c'])).out,
      /\/dev\/pts\/\d+\r\n/,
    );
  t.has(await trivet('run', '-e', 'MORE=$(WORD)', 'my_db', 'sh', '-c', 'echo "$WORD $MORE"; exit 3'), {
    code: 3,
    out: 'a $b $(WORD)\n',
  });
  t.equal(
    await sh('run', 'my_db', 'wget -qO- http://my_db/starts'),
    'db-1\n',
    'the name leads to the service',
  );
  t.equal(
    await sh(
      'exec',
      'host',
      'wget -qO- my_db/starts; timeout 3 wget -qO- 127.0.0.1:8080/starts || echo closed',
    ),
    'db-1\nclosed\n',
    'the host’s network reaches a service by its name, and not at 127.0.0.1',
  );
  t.has(await trivet('run', 'nightly'), { code: 0, out: 'report\n' });
  t.has(await trivet('run', '--entrypoint', 'absent', 'web'), { code: 127 });

  const follower = command.start('logs --follow web');
  t.teardown(() => follower.child.kill());
  await until('the log is followed', () => follower.said().out === 'web is up\n', 60);
  t.match(await say('restart web'), /^0 web has restarted/);
  t.equal(await sh('exec', 'web', 'cat /own'), 'start\nstart\n', 'a restart keeps the files');
  await until('the new run is followed', () => follower.said().out === 'web is up\nweb is up\n', 60);
  t.match(await say('restart --timeout 30 vpn'), /^0 /, 'its network is new');
  for (const words of ['exec web busybox yes', 'run web yes'])
    t.has(await pipe(`timeout 60 $TRIVET ${words} | head -1`), { out: 'y\n' });
  await until('the one-off container has ended', async () => !/one-off/.test(await say('ps')), 90);
  t.match(await say('start init'), /^0 /);
  t.equal(await sh('exec', 'my_db', 'cat /data/inits'), 'init\ninit\n');

  t.match(await say('stop web my_db nightly'), /^0 web is stopped.\nmy-db is stopped.\nnightly is stopped/);
  t.has(await trivet('logs', 'my_db'), { code: 0, out: 'db-1 is up\n' });
  t.match(await say('exec web sh'), /^1 .*web is not running/s);
  writeFileSync(`${folder}/compose.yaml`, composeOf(2));
  await up(`${folder}/shop.yaml`, '--offline', '--nodes=2', '--timeout=900');
  await until('the release passes', async () => /has passed its trial/.test(await say('update status')), 300);
  for (const state of ['off', 'on']) t.has(await trivet('machines', state, 'node-1', 'node-2'), { code: 0 });
  await until('the site is back', async () => /default\/web is stopped/.test(await say('status')), 300);
  t.equal(await sh('run', 'my_db', 'cat /data/starts'), 'db-1\n', 'nothing has started it');
  for (const name of ['web', 'my_db', 'nightly']) t.equal(await stateOf(name), 'stopped');
  t.notMatch(await say('status'), /is down/);

  t.match(await say('start web my_db nightly'), /^0 web is started/);
  t.equal(await sh('exec', 'web', 'cat /own'), 'start\n'.repeat(3), 'a stop keeps the files');
  t.equal(await sh('exec', 'my_db', 'cat /data/starts'), 'db-1\ndb-2\n');
  t.equal(await sh('exec', 'web', 'cat /saved'), 'init\ninit\n', 'its database has outlived it');
  t.equal(await stateOf('nightly'), 'scheduled');
});
