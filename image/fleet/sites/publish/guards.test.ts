import { execFileSync } from 'node:child_process';
import t from 'tap';
import { realClock } from '../../../../runtime/base/clock.ts';
import { Bucket } from '../../../../runtime/components/bucket/bucket.ts';
import { servePuts } from '../../../../runtime/components/bucket/testing/put-server.ts';
import { pathOf } from '../../../../runtime/components/fleet/format/layout.ts';
import { sealReport } from '../../../../runtime/components/fleet/format/report.ts';
import { healthyReport } from '../../../../runtime/components/fleet/testing/reports.ts';
import { jobOf, objectOf } from '../../../../runtime/components/manifests/testing/releases.ts';
import { readFleet, readReportsKey } from '../fleet-directory.ts';
import { openAccess, sealOrder } from '../order-files.ts';
import { manifestOf } from '../testing/desk.ts';
import { openTeam, till } from '../testing/team.ts';
import { lockBucket } from './bucket-lock.ts';
import { findRemovals } from './find-removals.ts';

t.setTimeout(300_000);
const minutes = (checkout: string, count: number) => ({
  [`${checkout}/all/settings.yaml`]: `updates: { drainMinutes: ${count} }`,
});

t.test('apply refuses an outdated checkout, also after a revision of 0.3.0', async (t) => {
  const { write, apply, copy, received, server, at } = await openTeam(t);
  copy('first');
  await apply();
  copy('old');
  write(minutes('fleet', 2));
  const { revision } = await apply();
  for (const name of ['first', 'old'])
    await t.rejects(
      apply({}, name),
      /outdated.*- updates.drainMinutes \(oslo, rome\).*git pull.*--overwrite/s,
    );
  t.equal(received('oslo').revision, revision);
  write(minutes('old', 2));
  t.equal((await apply({}, 'old')).unchanged, 2, 'equal files catch up');
  const access = await openAccess(at('fleet'), await readFleet(at('fleet')));
  const older = { ...received('oslo'), source: undefined, revision: revision + 1, settings: {} };
  server.files.set(
    'orders/oslo.configuration',
    sealOrder(access, 'configuration', access.fleet.sites[0]!, older),
  );
  await t.rejects(apply(), /outdated/);
  t.equal((await apply({ overwrite: true })).changed.length, 1);
});

t.test('apply leaves out a site whose Trivet is too old, until it is updated', async (t) => {
  const { write, apply, server, keyIn, at, warnings } = await openTeam(t);
  /** @param mark the number that the site's machines report; version 0.5.0 reports 3 */
  const report = async (mark: number | undefined): Promise<void> => {
    const machines = healthyReport('oslo').machines.map((one) => ({ ...one, protocol: mark }));
    const readers = [(await readReportsKey(at('fleet'))).publicKey];
    const file = sealReport(healthyReport('oslo', { machines }), keyIn('out/oslo').signer, readers);
    server.files.set(pathOf('report', 'oslo'), file);
  };
  for (const [index, mark] of [undefined, 2].entries()) {
    write({ 'fleet/all/sign.yaml': manifestOf('ConfigMap', 'sign', `text ${index}`) });
    await report(mark);
    t.has(await apply(), { changed: { length: 1, 0: { site: 'rome' } }, skipped: ['oslo'] });
    t.match(warnings.at(-1), /^oslo: .*Update it to 0\.5\.0/);
  }
  await report(3);
  t.has(await apply(), { changed: { length: 1, 0: { site: 'oslo' } }, skipped: { length: 0 } });
});

t.test('apply follows Git’s history in a job that cannot commit', async (t) => {
  const { write, apply, at } = await openTeam(t);
  const env = { PATH: process.env.PATH };
  const git = (words: string) =>
    execFileSync('git', `-c user.name=a -c user.email=a@b ${words}`.split(' '), {
      cwd: at(''),
      env,
      stdio: 'pipe',
    });
  const commit = (count: number): void => {
    write(minutes('fleet', count));
    git('add fleet');
    git(`commit -m ${count}`);
  };
  const job = () => apply().finally(() => git('checkout fleet/fleet.json'));
  git('init');
  for (const count of [1, 2]) {
    commit(count);
    t.equal((await job()).changed.length, 2);
  }
  t.equal((await job()).changed.length, 0);
  git('checkout HEAD~');
  await t.rejects(job(), /Get the commit/, 'a repeated old job');
  git('checkout -');
  write({ '.gitignore': 'sites', 'fleet/sites/oslo/settings.yaml': 'updates: { strict: true }' });
  t.equal((await apply()).commit, undefined, 'an ignored file is in no commit');
  commit(3);
  git('revert --no-edit HEAD');
  write(minutes('fleet', 4));
  t.equal((await job()).changed.length, 2, 'a revert has taken the revision out of fleet.json');
  git(`update-index --add --cacheinfo 160000,${'1'.repeat(40)},fleet/all/till`);
  await t.rejects(job(), /till is empty.*git submodule update/);
});

t.test('apply lets only one of two simultaneous runs publish', async (t) => {
  const { write, apply, copy, received } = await openTeam(t);
  copy('other');
  write({ ...minutes('fleet', 1), ...minutes('other', 2) });
  const results = await Promise.all(
    ['fleet', 'other'].map((name) => apply({}, name).then(() => 'ok', String)),
  );
  t.match(results.toSorted(), [/outdated/, /^ok$/]);
  for (const site of ['oslo', 'rome'])
    t.equal(received(site).settings['updates.drainMinutes'], results.indexOf('ok') + 1);
});

for (const conditions of ['obeyed', 'ignored', 'refused'] as const)
  t.test(
    `lockBucket outwaits a dead holder and stops its uploads, if conditions are ${conditions}`,
    async (t) => {
      let now = Date.now();
      const after: typeof realClock.after = (time, run) => {
        now += 10 * time;
        return realClock.after(0, run);
      };
      const [clock, warnings] = [{ now: () => now, wallNow: () => now, after }, [] as string[]];
      const server = Object.assign(await servePuts(t), { conditions, now: clock.now });
      const bucket = new Bucket({ address: server.address, region: '', ca: '' }, null, { clock });
      const take = (holder: string) =>
        lockBucket(bucket, { holder, clock, warn: (text) => warnings.push(text) });
      await using first = await take('ada');
      await using second = await take('bob');
      t.match(warnings.join(), /ada is changing/);
      t.equal(/no conditional writes/.test(warnings.join()), conditions !== 'obeyed');
      await second.put('file', Buffer.from('bob'));
      await t.rejects(first.put('file', Buffer.from('ada')), /taken over/);
      t.equal(String(server.files.get('file')), 'bob');
    },
  );

t.test('apply needs consent to remove a used Secret, its key, or an addon', async (t) => {
  const { write, apply, remove, objectAt, warnings } = await openTeam(t);
  const secret = manifestOf('Secret', 'till', 'sesame');
  write({
    'fleet/all/till.yaml': till,
    'fleet/all/SECRET.YAML': secret,
    'fleet/all/settings.yaml': 'addons: [ingress]',
  });
  await apply();
  write({ 'fleet/all/SECRET.YAML': secret.replace('value', 'other'), 'fleet/all/settings.yaml': '' });
  await t.rejects(apply(), /the Secret till has no key value/);
  await apply({ force: true, isDryRun: true });
  t.match(warnings.at(-1), /addon ingress.*the key value of Secret till/s);
  remove('fleet/all/SECRET.YAML');
  await t.rejects(apply(), / {2}Secret till, which Deployment till still names \(oslo, rome\)/);
  t.ok(objectAt('oslo', 'Secret'));
  await apply({ allowRemoval: true });
  t.notOk(objectAt('oslo', 'Secret'));
});

t.test('findRemovals knows the usual references, and allows what nothing needs', async (t) => {
  const contentOf = (items: object[]) => ({
    labels: {},
    readers: [],
    settings: { 'addons.alerts': { slack: 'secret:x' } },
    manifests: JSON.stringify({ items: [...items, objectOf('ConfigMap', 'stays')] }),
  });
  const removing = (gone: object[], ...kept: object[]) =>
    findRemovals(contentOf([...gone, ...kept]), contentOf(kept)).join();
  const pod = (more: object) => jobOf('user', '', { template: { spec: { containers: [{}], ...more } } });
  const spec = (kind: string, fields: object) => objectOf(kind, 'user', { spec: fields });
  const uses = [
    ['ConfigMap', pod({ volumes: [{ projected: { sources: [{ configMap: { name: 'x' } }] } }] })],
    ['PersistentVolumeClaim', pod({ volumes: [{ persistentVolumeClaim: { claimName: 'x' } }] })],
    ['ServiceAccount', pod({ serviceAccountName: 'x' })],
    ['Secret', spec('Ingress', { tls: [{ secretName: 'x' }] })],
    ['Service', spec('Ingress', { defaultBackend: { service: { name: 'x' } } })],
    ['Service', spec('HTTPRoute', { rules: [{ backendRefs: [{ name: 'x' }] }] })],
  ] as const;
  for (const [kind, user] of uses) {
    t.equal(removing([objectOf(kind, 'x')], user), `${kind} x, which ${user.kind} user still names`);
    t.equal(removing([objectOf(kind, 'x'), user]), '');
  }
  const named = (kind: string, more: object) => [objectOf(kind, '', { metadata: { name: 'x', ...more } })];
  t.equal(removing(named('ConfigMap', { namespace: 'other' }), uses[0][1]), '');
  t.match(removing(named('Secret', {})), /outside/);
  t.match(removing(named('Secret', { namespace: 'kube-system' })), /addons.alerts still names/);
  t.match(removing(named('Namespace', { annotations: { 'trivet/prune': 'true' } })), /with its data/);
});
