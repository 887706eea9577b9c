/**
 * A booted machine loses its power ten times while releases take snapshots and go back to them. PostgreSQL
 * on a local claim, and SQLite on a replicated one, keep every row from before the snapshots.
 */
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { Agent, get } from 'node:https';
import path from 'node:path';
import { text } from 'node:stream/consumers';
import t, { type Test } from 'tap';
import { parse } from 'yaml';
import { waitUntil } from '../../../image/local/qemu/lab/wait.ts';
import { DatabaseClient } from '../../../image/local/up/testing/databases/client.ts';
import { manifestsOf, type Release } from '../../../image/local/up/testing/databases/manifests.ts';
import { inventoryOf } from '../../../runtime/components/manifests/apply/inventory.ts';
import { openSourceServer } from '../../../runtime/components/manifests/read/fetch/testing/source-server.ts';
import { trialStateIn } from '../../../runtime/components/manifests/state/stored-trial.ts';
import { trialRef } from '../../../runtime/components/manifests/state/verdicts.ts';
import { rulesOf } from '../../../runtime/components/manifests/testing/releases.ts';
import { copyOperatorKey, writeKubeconfig } from '../../kubectl-command.ts';
import { trivet } from '../../trivet-command.ts';
import { calm, stageDirectory, stageImage, stageLab } from '../testing/stage.ts';

const timeout = 7_200_000;
t.setTimeout(timeout);
const directory = stageDirectory(t);
const source = await openSourceServer(t);
const lab = stageLab(t, await stageImage('qemu-tests/scenarios/testing/databases.yaml'), {
  ...calm,
  direct: true,
  memoryMebibytes: 1024,
});
const forward = (await lab.addGateway(1, Number(new URL(source.origin).port))).forwards[0]!;
const machine = (await lab.startMachines(1))[0]!;
const [kubeconfig, keys] = [path.join(directory, 'kubeconfig'), copyOperatorKey(directory)];
const server = ['--server', `127.0.0.1:${forward.peerPort}`, '--keys', keys];
const clients = (['postgres', 'sqlite'] as const).map((name) => new DatabaseClient(name, forward.pagePort));
const writing = new AbortController();
t.teardown(() => writing.abort());

const wait = <Result>(what: string, look: () => Promise<Result | null>, pauseMilliseconds = 3_000) =>
  waitUntil({ what, limitSeconds: 1_200, pauseMilliseconds }, look);
// A handshake for each look would take most of the emulated processor.
const agent = new Agent({ keepAlive: true });
t.teardown(() => agent.destroy());
async function read(apiPath: string): Promise<string> {
  const { clusters, users } = parse(readFileSync(kubeconfig, 'utf8'));
  const [{ cluster }, { user }] = [clusters[0], users[0]];
  const [ca, cert, key] = [
    cluster['certificate-authority-data'],
    user['client-certificate-data'],
    user['client-key-data'],
  ].map(atob);
  const options = { agent, ca, cert, key, servername: 'kubernetes', signal: AbortSignal.timeout(20_000) };
  const [response] = await once(
    get(`${cluster.server}/api/v1/${apiPath}`, options).on('error', () => {}),
    'response',
  );
  const body = await text(response);
  if (response.statusCode !== 200) throw new Error(`${response.statusCode} ${body}`);
  return body;
}
const readState = async () =>
  trialStateIn(
    JSON.parse(await read(`namespaces/kube-system/configmaps/${trialRef(inventoryOf('shop')).name}`)),
  );
const readClaim = async () => JSON.parse(await read('namespaces/default/persistentvolumeclaims/data'));
const isAtStep = (steps: string) => async () =>
  new RegExp(`step\\\\":\\\\"(${steps})`).test(await read('configmaps?labelSelector=trivet/replacement'));

async function publish(release: Release, rules: object): Promise<void> {
  const files = {
    'all.yaml': manifestsOf({ ...release, hasSecondClaim: true }),
    'rules.json': JSON.stringify(rulesOf(rules)),
  };
  const { sha256 } = source.publish(`shop-${release.number}`, files);
  const sources = [{ name: 'shop', archive: `http://10.77.0.2/shop-${release.number}.tar.gz`, sha256 }];
  await wait('the source is set', () =>
    trivet(['config', 'set', 'manifests.sources', JSON.stringify(sources), ...server]),
  );
}

let cuts = 0;
async function cutWhen(t: Test, what: string, isDue: () => Promise<unknown>): Promise<void> {
  await wait(what, async () => ((await isDue()) ? true : null), 1_000);
  await machine.cutPower();
  t.comment(`cut ${++cuts} when ${what}`);
  await machine.powerOn();
}

async function checkRows(t: Test, lostTable: string): Promise<void> {
  for (const client of clients) {
    t.strictSame(
      await client.inspect(),
      { missing: [], check: ['ok'] },
      `${client.name} has ${client.acknowledged.length} rows`,
    );
    t.equal(await client.hasTable(lostTable), false);
  }
  t.strictSame(await clients[0]!.ask('SHOW cluster_name'), ['1'], 'the first release runs');
}

/** Cuts the power three times during the return of the data. */
async function interruptReturn(t: Test, lostTable: string): Promise<void> {
  const { trial, good } = await wait('the state is known', readState);
  const { snapshots } = trial?.release ?? good;
  const { volumeName } = (await wait('the PVC is known', readClaim)).spec;
  await cutWhen(t, 'the PVC is held', async () => (await readClaim()).metadata.annotations['trivet/restore']);
  await cutWhen(t, 'the PVC is switched', async () => (await readClaim()).spec.volumeName !== volumeName);
  await cutWhen(t, 'the old release is applied', async () => (await readState())?.dataReturn === undefined);
  await wait('the undo has ended', async () => ((await readState())?.trial === null ? true : null));
  for (const client of clients) client.returnTo(snapshots?.madeAt ?? '');
  await checkRows(t, lostTable);
  t.match(await read(`persistentvolumes/${volumeName}`), /"phase":"Released"/, 'the newer data stays');
}

const untilApplied = () =>
  wait('the release is applied', async () => ((await readState())?.trial?.phase === 'watch' ? true : null));
const rules = { trialSeconds: 120, stableSeconds: 5 };

await t.test('the databases take rows', { timeout }, async (t) => {
  await wait('the machine gives a kubeconfig', () => writeKubeconfig(forward, kubeconfig, keys));
  await publish({ number: 1, name: 'db-1' }, rules);
  for (const client of clients) {
    client.limitSeconds = 1_200;
    await client.setUp();
    void client.keepWriting(writing.signal, 3_000);
  }
  await checkRows(t, 'added_1');
});

await t.test('an operator turns a good migration back', { timeout }, async (t) => {
  await publish({ number: 3, name: 'db-3', migrates: true }, { ...rules, snapshotFirst: true });
  await cutWhen(t, 'the snapshot gets its volume', isAtStep('switch|release|done'));
  await untilApplied();
  await wait('the release has passed', async () => ((await readState())?.trial === null ? true : null));
  const returning = interruptReturn(t, 'added_3');
  // The command may lose its connection.
  void trivet(['update', 'rollback', 'shop', '--with-data', '--confirm', 'trivet', ...server]).catch(
    () => {},
  );
  await returning;
});

await t.test('a failed migration goes back by its rule', { timeout }, async (t) => {
  await publish(
    { number: 2, name: 'db-2', migrates: true, hasCrashingWeb: true },
    { ...rules, undoData: true },
  );
  await cutWhen(t, 'the PVC is read', isAtStep('read'));
  await cutWhen(t, 'the snapshot is written', isAtStep('fill'));
  await untilApplied();
  await cutWhen(t, 'the snapshot has just been completed', async () => true);
  for (const client of clients)
    await wait('the data is migrated', async () => (await client.hasTable('added_2')) || null);
  await interruptReturn(t, 'added_2');
});

t.equal(cuts, 10);
