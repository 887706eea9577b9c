/** A project that would not work as under Docker gets the line to change. */
import t from 'tap';
import { openCompose } from './testing/open-compose.ts';

t.setTimeout(300_000);

t.test('an override file that is not read is named', async (t) => {
  const { render, write } = openCompose(t);
  write({ 'compose.override.yml': 'services: { a: { ports: ["80:80"] } }' });
  const file = 'services: { a: { image: a:1 } }';
  const [warning = ''] = (await render(file)).warnings;
  const [both = '', one = ''] = warning.match(/compose: \[.*?\]/g) ?? [];
  t.match(warning, /r.yaml: compose: Docker would also read compose.override.yml/);
  for (const [field, ports] of [
    [both, 1],
    [one, 0],
    ['compose: .', 1],
  ] as const) {
    const { warnings, compose } = await render(file, field);
    t.strictSame([warnings, compose?.ports.length], [[], ports], field);
  }
});

t.test('a project with ports only on loopback gets their lines', async (t) => {
  const { warnings } = await openCompose(t).render(`services:
  db: { image: a:1 }
  dns: { image: a:1, ports: ["127.0.0.1:5353:53/udp"] }
  web: { image: a:1, ports: ["127.0.0.1:3000:80"] }`);
  t.match(warnings, [
    /line 3: services.dns.ports\[0\]: no port can be reached.*"5353:53\/udp"/,
    /line 4: services.web.ports\[0\]: no port can be reached.*"3000:80"/,
  ]);
});

t.test('one line fills all writable folders that have files', async (t) => {
  const { render, write } = openCompose(t);
  write({ 'broker/a.conf': 'first setting', 'server/b.conf': 'second setting' });
  const file = 'services: { a: { image: a:1, volumes: [./broker:/broker, ./server:/server] } }';
  const lines = (await render(file)).warnings.join().match(/x-trivet: [^"]+/g) ?? [];
  t.equal(lines.length, 1);
  const { warnings, objects } = await render(`${file}\n${lines[0]}`);
  t.strictSame(warnings, []);
  t.match(JSON.stringify(objects), /first setting.*second setting/);
});

t.test('a volume that is bound to a folder with files says how to ship them', async (t) => {
  const { render, write } = openCompose(t);
  write({ 'settings/users': 'ann' });
  const { warnings, titles } = await render(`services: { a: { image: a:1, volumes: [settings:/etc/a] } }
volumes: { settings: { driver_opts: { type: none, o: bind, device: ./settings } } }`);
  t.match(warnings, [/line 1: services.a.volumes\[0\]: .*without the files.*"\.\/settings:\/etc\/a:ro"/]);
  t.ok(titles.includes('PersistentVolumeClaim settings'));
});

t.test('an external volume that nothing makes is reported once, at its key', async (t) => {
  const { render, write } = openCompose(t);
  const file = `services:
  a: { image: a:1, volumes: [shop_data:/data] }
  b: { image: a:1, volumes: [shop_data:/data] }
volumes: { shop_data: { external: true } }`;
  const { warnings } = await render(file);
  t.equal(warnings.length, 1);
  t.match(warnings, [/line 4: volumes.shop_data.external: .*PVC shop-data.*Remove this key/]);
  write({
    'claim.yaml': `apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: shop-data }
spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }`,
  });
  t.strictSame((await render(file, 'manifests: [claim.yaml]')).warnings, []);
});

t.test('the folder of Docker’s socket is refused like the socket', async (t) => {
  for (const mount of ['/var/run:/var/run', '/run:/host/run:ro'])
    await t.rejects(
      openCompose(t).render(`services: { a: { image: a:1, volumes: [${mount}] } }`),
      /volumes\[0\]: the machines have no Docker engine/,
    );
});

t.test('the options of a mount that have no effect get a warning', async (t) => {
  const { warnings } = await openCompose(t).render(`services:
  a: { image: a:1, volumes: [{ type: tmpfs, target: /run, tmpfs: { mode: 0700 } }] }
  b: { image: a:1, volumes: ["/:/host:ro,rslave", "./remote:/remote:rshared"] }`);
  t.match(warnings, [
    /a.volumes\[0\].tmpfs.mode: only "size" has an effect/,
    /b.volumes\[1\]: "rshared" has no effect/,
  ]);
});
