/** Updates by an operator, at a site without an update source. */

import { readFileSync, rmSync } from 'node:fs';
import path from 'node:path';
import t, { type Test } from 'tap';
import { problemOf } from '../../base/problems/problem.ts';
import { resources } from '../../kubernetes/client/object-ref.ts';
import { makeDevice, makeUpdate, sha256 } from '../../machine/updates/testing/update.ts';
import { imageInventory } from '../manifests/apply/inventory.ts';
import { requestIn, trialRef } from '../manifests/state/verdicts.ts';
import { methods } from './methods.ts';
import { serveRollout } from './requests.ts';
import { serveRestart } from './start.ts';
import { openSite, until } from './testing/open-site.ts';
import { Upload } from './upload.ts';

t.setTimeout(300_000);

const updateOf = (version: string, stranger = false) =>
  makeUpdate({ version, stranger, change: (manifest) => ({ ...manifest, name: 'kitchen' }) });
const update = updateOf('2');
const rules = { drainMilliseconds: 900_000, isStrict: false, settleMilliseconds: 0 };

async function openOffline(t: Test) {
  const site = await openSite(t, () => true, { source: null, manifests: 'm' });
  const { client } = site;
  const { device, directory: home } = makeDevice();
  t.teardown(() => rmSync(home, { recursive: true }));
  const directory = path.join(home, 'updates');
  const upload = new Upload({ client, directory, image: device.image, publish: async () => {} });
  const begin = (file: Buffer, retry = false) =>
    upload.begin({ sha256: sha256(file), sizeBytes: file.length, head: file.toString('base64'), retry });
  const send = async (retry = false): Promise<void> => {
    const { presentBytes: offset } = await begin(update, retry);
    const data = update.subarray(offset).toString('base64');
    if (data !== '') await upload.piece({ sha256: sha256(update), offset, data });
    await upload.offer({ sha256: sha256(update) });
  };
  const trial = trialRef(imageInventory);
  const metadata = { name: trial.name, namespace: trial.namespace };
  await client.create(resources.configMaps, { kind: 'ConfigMap', apiVersion: 'v1', metadata });
  const judge = (outcome: string | null) => {
    const verdicts = JSON.stringify(outcome ? [{ origin: 'kitchen 2', outcome, reason: 'It crashes.' }] : []);
    return client.patch(trial, { kind: 'merge', body: { data: { verdicts } } });
  };
  const status = () => serveRollout(client, { action: 'status' });
  await until('the machines have reported', async () =>
    (await status()).machines.every(({ version }) => version),
  );
  const request = async () => requestIn(await client.get(trial));
  return { ...site, directory, upload, begin, send, judge, status, request };
}

t.test('a regression at the second machine is undone, both machines return, and a retry works', async (t) => {
  const { lead, send, judge, status, request, started, problems } = await openOffline(t);
  problems.push(problemOf('ApplicationDown', 'Deployment d/old', 'It was down before.'));
  lead();
  await send();
  await until('the verdict is awaited', async () => /waits for its trial/.test((await status()).text));
  t.strictSame(started, ['n2 2']);
  await judge('passed');
  await until('the second machine has started', () => started.length === 2);
  problems.push(problemOf('ApplicationDown', 'Deployment d/web', 'Deployment d/web is down.'));
  t.has(await until('the undo is requested', request), {
    action: 'undo',
    origin: 'kitchen 2',
    reason: 'This worked before n3 was updated: Deployment d/web is down.',
  });
  await judge('undone');
  await until('the offer has ended', async () => started.length === 4 && (await status()).text === '');
  t.strictSame(started, ['n2 2', 'n3 2', 'n2 1', 'n3 1']);
  await t.rejects(send(), /Version 2 failed on this site. It crashes. To try it again, add --retry/);
  await judge(null);
  await send(true);
  t.has(await request(), { action: 'retry', origin: 'kitchen 2' });
  await until('the version is tried again', () => started.length === 5);
});

t.test('an uploaded release that was stopped reaches the other machines when it passes', async (t) => {
  const { lead, send, judge, status, started } = await openOffline(t);
  lead();
  await send();
  await until('the verdict is awaited', async () => /waits for its trial/.test((await status()).text));
  await judge('stopped');
  await until('the rollout rests', async () => (await status()).text === '');
  t.has(await status(), { offered: null, failures: [{ version: '2' }] }, 'the command reports the failure');
  t.strictSame(started, ['n2 2']);
  await judge('passed');
  await until('all machines have started', () => started.length === 3);
  await until('the offer has ended', async () => (await status()).offered === null);
});

t.test('an upload continues after an interruption, and refuses what no machine would install', async (t) => {
  const { client, directory, upload, begin, send } = await openOffline(t);
  const piece = (offset: number, bytes: Buffer) =>
    upload.piece({ sha256: sha256(update), offset, data: bytes.toString('base64') });
  await t.rejects(begin(updateOf('2', true)), /not signed with the key/);
  await t.rejects(begin(makeUpdate({ version: '2' })), /for the image edge .* which no machine runs/);
  await t.rejects(begin(updateOf('0.9')), /run a newer one/);
  t.throws(() => methods.parse('update.offer', { sha256: 'x' }), /sha256/);
  for (const bad of [update.subarray(0, -1), Buffer.from(update).fill(7, update.length - 9)]) {
    await begin(bad);
    await upload.piece({ sha256: sha256(bad), offset: 0, data: bad.toString('base64') });
    await t.rejects(upload.offer({ sha256: sha256(bad) }), /Copy it again/);
  }
  await begin(update);
  await piece(0, Buffer.alloc(update.length));
  await t.rejects(upload.offer({ sha256: sha256(update) }), /repeat the command/);
  await piece(0, update.subarray(0, 100));
  await t.rejects(piece(0, update.subarray(0, 100)), /repeat the command/);
  t.equal((await begin(update)).presentBytes, 100);
  await send();
  t.ok(readFileSync(path.join(directory, sha256(update))).equals(update));
  await serveRollout(client, { action: 'pin', version: '1' });
  await t.rejects(send(), /trivet update unpin/);
});

t.test(
  'a machine that was updated by hand is drained, and needs consent only to end the quorum',
  async (t) => {
    const { client, machines, lead, started } = await openOffline(t);
    const ask = async (node: string, online: readonly boolean[], more = {}) => {
      const members = online.map(
        (isOnline, i) => ({ name: `n${i + 1}`, isOnline, role: 'voter', isLeader: false }) as const,
      );
      const params = { version: '2', retry: false, force: false, waitedSeconds: 0, ...more };
      return (await serveRestart({ client, node, members, rules }, params)).kind;
    };
    const all = [true, true, true];
    t.equal(await ask('n1', [true]), 'now');
    t.equal(await ask('n1', [true, true, false]), 'risk');
    t.equal(await ask('n1', [true, true, false], { force: true }), 'now');
    t.equal(await ask('n1', [true, true]), 'wait');
    t.equal(await ask('n1', all, { waitedSeconds: 1_300 }), 'now', 'a broken rollout holds up no repair');
    t.equal(await ask('n2', all), 'wait');
    await serveRollout(client, { action: 'pause' });
    for (const one of machines) one.slots.installByHand('2');
    lead();
    await until('a machine has restarted', () => started.length > 0);
    t.strictSame(started, ['n1 2']);
  },
);

t.test('a machine discards an installed version that has failed on another one', async (t) => {
  const { machines, lead, judge, started } = await openOffline(t);
  const machine = machines[0]!;
  machine.slots.installByHand('2');
  await judge('stopped');
  lead();
  await until('the slot has failed', () => machine.system.other?.state === 'failed');
  t.strictSame(started, []);
});
