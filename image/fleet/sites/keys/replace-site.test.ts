/** `trivet fleet replace` and the whole addon, with a simulated restore. */
import { mkdtempDisposableSync, readdirSync } from 'node:fs';
import { tmpdir } from 'node:os';
import type { Test } from 'tap';
import t from 'tap';
import { sealAccess } from '../../../../runtime/cluster/backup/reported-backup.ts';
import { repositorySchema } from '../../../../runtime/cluster/backup/repository.ts';
import { provideOperatorKey } from '../../../../runtime/cluster/operator/operator-key.ts';
import { servePuts } from '../../../../runtime/components/bucket/testing/put-server.ts';
import type { UsableComponents } from '../../../../runtime/components/component.ts';
import { readFirstStart } from '../../../../runtime/components/first-start.ts';
import { pathOf } from '../../../../runtime/components/fleet/format/layout.ts';
import { sealReport } from '../../../../runtime/components/fleet/format/report.ts';
import { parseSiteKey, type SiteKey } from '../../../../runtime/components/fleet/format/site-key.ts';
import { keyRef } from '../../../../runtime/components/fleet/own-objects.ts';
import { healthyReport } from '../../../../runtime/components/fleet/testing/reports.ts';
import { runSite } from '../../../../runtime/components/fleet/testing/run-site.ts';
import { secretText } from '../../../../runtime/components/own-secret.ts';
import { until } from '../../../../runtime/testing/until.ts';
import { bucketKey } from '../../testing/seaweed.ts';
import { openBucket, readFleet } from '../fleet-directory.ts';
import { openDesk } from '../testing/desk.ts';
import { openTeam } from './testing/test-team.ts';

t.setTimeout(180_000);

const repository = repositorySchema.parse({ address: 's3:https://own.test/oslo', password: 'old words' });

/** `oslo` has made a backup, and has been silent for a day. */
async function openDeadSite(t: Test, epoch: number | null) {
  const folder = mkdtempDisposableSync(`${tmpdir()}/desk-`);
  t.teardown(folder.remove);
  const server = await servePuts(t);
  const desk = await openDesk(folder.path, `s3:${server.address}`);
  await desk.trivet('fleet add oslo');
  const [key, fleet] = [desk.keyIn('site-oslo/oslo'), await readFleet(desk.at('fleet'))];
  const operators = [provideOperatorKey(desk.at('keys')).publicKey];
  const time = Date.now() - 86_400_000;
  const backup = { completeAt: time, access: sealAccess({ id: '0000000a', repository, epoch }, operators) };
  const report = healthyReport('oslo', { time, backup });
  const file = sealReport(report, key.signer, [...fleet.readers, key.reader.publicKey]);
  await openBucket(fleet, bucketKey).put(pathOf('report', 'oslo'), file);
  return { ...desk, server, key, machines: report.machines };
}

async function switchOn(t: Test, key: SiteKey, newest = '0000000a', isComplete = true) {
  const site = await runSite(t, key.text);
  site.answer = async ({ method }) =>
    method === 'restore.list'
      ? [
          { id: newest, madeAt: 'today', isComplete },
          { id: '0000000a', isComplete: true },
        ]
      : { saved: { backup: { id: newest, madeAt: 'today' }, manifest: { volumes: [] } } };
  const eventually = <Result>(what: string, test: () => Result) =>
    until(what, () => site.tick(30).then(test));
  const restores = () => site.calls.filter((call) => call.includes('restore.site '));
  const problems = () => site.machines.get('oslo-2')!.clusterProblems!();
  const untilProblem = (pattern: RegExp) =>
    eventually(`${pattern}`, async () => pattern.test(JSON.stringify(await problems())));
  return { ...site, eventually, restores, untilProblem };
}

t.test('a replacement restores the old folder with its new credential, and backs up elsewhere', async (t) => {
  const desk = await openDeadSite(t, 0);
  t.match(await desk.trivet('fleet replace oslo --out lost'), /^0 .*restore the backup 0000000a/s);
  t.match(await desk.trivet('fleet replace oslo --out new'), /^0 .*restore the backup 0000000a/s, 'twice');
  const key = desk.keyIn('new/oslo');
  t.equal(readdirSync(desk.at('new/oslo/bundles')).length, desk.machines.length);
  t.ok(key.epoch! > desk.keyIn('lost/oslo').epoch! && key.credential.id !== desk.key.credential.id);
  t.notMatch(desk.read('fleet/fleet.json'), repository.password);
  const site = await switchOn(t, key);
  const call = await site.eventually('the restore begins', () => site.restores()[0]);
  t.match(call, new RegExp(`backups/oslo/0".*old words.*${key.credential.id}.*"id":"0000000a"`));
  await site.tick(5);
  t.equal(site.restores().length, 1, 'on one machine');
  t.equal(await readFirstStart(site.client), 'held');
});

t.test('a replacement waits for a decision if the old machine has made a newer backup', async (t) => {
  const desk = await openDeadSite(t, 0);
  await desk.trivet('fleet replace oslo --out new');
  const site = await switchOn(t, desk.keyIn('new/oslo'), '0000000b');
  await site.untilProblem(/AwaitsRestore.*has since made 0000000b/);
  t.same(site.restores(), []);
  await site.eventually('it is reported', () =>
    desk
      .trivet('fleet request oslo start-empty')
      .then((text) => text.startsWith('0') || Promise.reject(text)),
  );
  await site.eventually('the site starts', async () => (await readFirstStart(site.client)) === 'started');
});

t.test(
  'a replacement restores the last complete backup, although an incomplete one follows it',
  async (t) => {
    const desk = await openDeadSite(t, 0);
    await desk.trivet('fleet replace oslo --out new');
    const site = await switchOn(t, desk.keyIn('new/oslo'), '0000000b', false);
    t.match(await site.eventually('the restore begins', () => site.restores()[0]), '"id":"0000000a"');
  },
);

t.test('a blank machine with the old key waits, and learns its own repository from a request', async (t) => {
  const desk = await openDeadSite(t, null);
  const site = await switchOn(t, desk.key);
  await site.untilProblem(/AwaitsRestore/);
  t.match(await desk.trivet('fleet replace oslo'), /^1 .*may still be working/s);
  t.match((await desk.untilReport('oslo', ({ backup }) => backup)).backup, { access: { id: '0000000a' } });
  await site.eventually('it is reported', () =>
    desk.trivet('fleet request oslo restore').then((text) => text.startsWith('0') || Promise.reject(text)),
  );
  t.match(
    await site.eventually('the restore begins', () => site.restores()[0]),
    /own\.test\/oslo.*old words/,
  );
  t.notMatch(JSON.stringify([await desk.untilReport('oslo', () => true), site.lines]), /own\.test|old words/);
});

t.test('an old machine that comes back stays out of the new folder for backups', async (t) => {
  const desk = await openDeadSite(t, 0);
  await desk.trivet('fleet replace oslo --out new');
  const site = await switchOn(t, desk.key);
  const fleet = site.machines.get('oslo-1') as unknown as UsableComponents['fleet'];
  await site.eventually(
    'it reads the handover',
    async () => parseSiteKey(secretText(await site.client.find(keyRef), 'siteKey'))?.handover,
  );
  t.match(fleet.backups()!.address, /backups\/oslo\/0$/);
});

t.test('the last backup and the machines outlast a revocation and a failing bucket', async (t) => {
  const desk = await openDeadSite(t, 0);
  desk.server.refuse = (_method, path) => (path === pathOf('report', 'oslo') ? 503 : null);
  t.match(await desk.trivet('fleet replace oslo --out failed'), /^1 .*Nothing was changed/s);
  desk.server.refuse = () => null;
  t.match(await desk.trivet('fleet revoke oslo --key-only --out revoked'), /^0 /);
  t.notMatch(await desk.trivet('fleet status'), 'replacement');
  t.match(await desk.trivet('fleet replace oslo --out new'), /^0 .*restore the backup 0000000a/s);
  t.equal(readdirSync(desk.at('new/oslo/bundles')).length, desk.machines.length);

  desk.server.files.set(`backups/oslo/${desk.keyIn('new/oslo').epoch}/config`, Buffer.from('restic'));
  t.match(
    await desk.trivet('fleet replace oslo --out later'),
    /^0 .*No report names a backup/s,
    'but that backup is outdated once the replacement has made its own',
  );
});

t.test('the end of a move does not give up a bucket that has backups', async (t) => {
  const { owner, cluster } = await openTeam(t);
  const [sites, next] = [['oslo', 'rome'].map((name) => cluster(name)), await servePuts(t)];
  sites[0]!.backup = { completeAt: Date.now(), access: { id: '0000000a', copies: [], place: 0 } };
  for (const site of sites) await site.run();
  await owner.run('rotate bucket', { all: true, to: next.address, keepCredentials: true });
  for (const site of sites) await site.run();
  t.match(await owner.run('keys sync'), /All sites have moved.* Keep http\S+ while you need its backups/);
});
