/**
 * The updates in the life of a site with three machines. The machines begin with the released version, and
 * are updated by disk. Then they run an application, and update themselves from a web server: to a good
 * version, to a version whose agent does not start, and to another good one. During the last two updates,
 * machines lose power ten times. `TRIVET_SEED` repeats the moments of an earlier run.
 */
import path from 'node:path';
import t, { type Test } from 'tap';
import { findForward } from '../../image/local/qemu/lab/find-forward.ts';
import { askStatus, putKey, waitForHa } from '../../image/local/qemu/lab/observe.ts';
import { makeUpdateDisk } from '../../image/local/qemu/lab/update-disk.ts';
import { waitUntil } from '../../image/local/qemu/lab/wait.ts';
import { openImage } from '../../image/local/qemu/machine/image.ts';
import type { Machine } from '../../image/local/qemu/machine/machine.ts';
import type { RolloutAnswer, SystemStatus } from '../../runtime/admin/protocol.ts';
import { seededRandom } from '../../runtime/raft/testing/seeded-random.ts';
import { requestPage } from '../../runtime/testing/page-load.ts';
import { findPages, manifest, waitForPage } from '../demo/page.ts';
import { copyOperatorKey, kubectl, writeKubeconfig } from '../kubectl-command.ts';
import { readBuildReport, trivet } from '../trivet-command.ts';
import { AvailabilityWatch } from './testing/availability-watch.ts';
import { findLost, startWrites } from './testing/numbered-writes.ts';
import { patiently } from './testing/operated-site.ts';
import { losePower } from './testing/power-losses.ts';
import { hasReleasedImage, needsReleasedImage, unpackReleasedImage } from './testing/released-image.ts';
import { type ClientResult, RetryingClient } from './testing/retrying-client.ts';
import { calm, formingLimitSeconds, readKey, stageDirectory, stageLab } from './testing/stage.ts';
import { openUpdateSource, type PreparedVersion } from './testing/update-source.ts';

t.setTimeout(28_800_000);
// Without a plan, tap would end this file and switch the machines off during the steps between two tests.
t.plan(4);

/** An emulated machine needs several minutes to install an update, and its restart takes some more. */
const updateLimitSeconds = 10_800;
const requestLimitMilliseconds = 5_000;
const recipe = 'qemu-tests/scenarios/testing/updating.yaml';
/** With these lines the agent does not start, because it cannot create its socket in /proc. */
const crashing = 'update: { healthSeconds: 20 }\nagent: { admin: { socket: /proc/trivet.sock } }\n';
const seed = Number(process.env.TRIVET_SEED ?? Date.now() % 1_000_000);
const random = seededRandom(seed);

const directory = stageDirectory(t);
const source = await openUpdateSource(t, directory);
const one = await source.prepare(recipe, '1');
const two = await source.prepare(recipe, '2');
const three = await source.prepare(recipe, '3', crashing);
const four = await source.prepare(recipe, '4');
const image = hasReleasedImage ? unpackReleasedImage(directory) : openImage(one.imageFile);
const lab = stageLab(t, image, { ...calm, memoryMebibytes: 640 });
const gateway = await lab.addGateway(3, source.port);
const startedAtMilliseconds = performance.now();
const machines = await lab.startMachines(3);
const [first] = machines as [Machine];
await waitForHa(machines, { limitSeconds: formingLimitSeconds });
await patiently('the first key is written', () => putKey(first, 'first', 'written before all updates'));

function note(t: Test, text: string): void {
  t.comment(`${Math.round((performance.now() - startedAtMilliseconds) / 1_000)} s: ${text}`);
}

function readSystems(): Promise<readonly SystemStatus[]> {
  return patiently('all machines report their system', () =>
    Promise.all(machines.map((machine) => machine.request('update.status') as Promise<SystemStatus>)),
  );
}

async function expectWrites(t: Test, name: string, { acknowledged, repeated }: ClientResult): Promise<void> {
  await waitForHa(machines, { limitSeconds: formingLimitSeconds });
  note(t, `${acknowledged.length} writes were acknowledged, and ${repeated} needed a second attempt`);
  t.ok(acknowledged.length > 0);
  t.same(await findLost(first, name, acknowledged), [], 'no acknowledged write is lost');
  t.equal(await readKey(first, 'first'), 'written before all updates');
}

await t.test(
  'the released machines are updated by disk, one after the other',
  needsReleasedImage,
  async (t) => {
    const built = path.dirname(one.imageFile);
    const writes = startWrites(machines, 'disk');
    t.teardown(() => writes.stop());
    for (const machine of machines) {
      const disk = path.join(directory, `${machine.name}-update.raw`);
      await makeUpdateDisk(path.join(built, readBuildReport(built).files.update), disk);
      await machine.powerOff();
      await machine.powerOn({ extraDiskFiles: [disk] });
      const what = `${machine.name} runs the current version`;
      const options = { what, limitSeconds: 3_600, pauseMilliseconds: 5_000, report: () => machine.report() };
      await waitUntil(options, async () => {
        const { version, state } = (await machine.request('update.status')) as SystemStatus;
        return version === '1' && state === 'good' ? true : null;
      });
      await waitForHa(machines, { limitSeconds: formingLimitSeconds });
      note(t as Test, what);
    }
    await expectWrites(t as Test, 'disk', await writes.stop());
  },
);

const keys = copyOperatorKey(directory);
const forward = await findForward(gateway, first);
const kubeconfig = await patiently('there is a kubeconfig', () =>
  writeKubeconfig(forward, path.join(directory, 'kubeconfig'), keys),
);
const pages = await findPages(gateway, machines);

/** Repeats the command, because an emulated machine sometimes answers too late. */
function ask(...words: string[]): Promise<string> {
  const what = `kubectl ${words.join(' ')} succeeds`;
  return waitUntil({ what, limitSeconds: 900, pauseMilliseconds: 5_000 }, () => kubectl(kubeconfig, words));
}

await ask('apply', '-f', manifest, '-f', 'qemu-tests/scenarios/testing/page-budget.yaml');
await ask('rollout', 'status', 'deployment/page', '--timeout=50s');
await waitForPage(pages);

let step = '';

/** Notes each step of the rollout, until `isOver`. */
async function follow(t: Test, isOver: (answer: RolloutAnswer) => boolean): Promise<RolloutAnswer> {
  const report = (): string => `${step}\n${lab.report()}`;
  let asked = 0;
  const options = {
    what: 'the update is over',
    limitSeconds: updateLimitSeconds,
    pauseMilliseconds: 5_000,
    report,
  };
  return await waitUntil(options, async () => {
    const machine = machines[asked % machines.length] as Machine;
    const answer = await machine.request('update.rollout', { action: 'status' }, 15_000).then(
      (found) => found as RolloutAnswer,
      () => null,
    );
    if (answer === null) {
      asked += 1;
      return null;
    }
    const now = [answer.text, ...answer.problems].join(' ');
    if (now !== step) note(t, now);
    step = now;
    return isOver(answer) ? answer : null;
  });
}

/** A failure also ends the wait, so that `expectResult` reports it at once. */
function hasEnded(version: string): (answer: RolloutAnswer) => boolean {
  return ({ text, machines, failures = [] }) =>
    failures.some((failure) => failure.version === version) ||
    (text === 'No machine needs an update.' && machines.every((machine) => machine.version === version));
}

/** Releases the version, and tells the cluster to look for it now, not within the next hour. */
async function releaseNow({ release }: PreparedVersion): Promise<void> {
  release();
  await patiently('the update is requested', () =>
    trivet(['update', 'now', '--server', `127.0.0.1:${forward.peerPort}`, '--keys', keys]),
  );
}

async function expectResult(t: Test, version: string): Promise<void> {
  const systems = (await readSystems()).map((system) => `${system.version} ${system.state}`);
  t.same(systems, [`${version} good`, `${version} good`, `${version} good`]);
  await ask('rollout', 'status', 'deployment/page', '--timeout=50s');
  await waitForPage(pages);
  t.equal(await ask('get', 'nodes', '--output=jsonpath={..unschedulable}'), '', 'no node stays cordoned');
}

/** How long the update of all three machines takes without power losses. */
let updateSeconds = 0;

await t.test('the cluster updates itself, and every request succeeds by the second attempt', async (t) => {
  two.release();
  await follow(t as Test, ({ text }) => text.includes('installs version 2'));
  const beganAtMilliseconds = performance.now();
  const availability = new AvailabilityWatch(machines);
  const writes = startWrites(machines, 'two');
  const visitors = new RetryingClient(pages.length, 700, async (index) => {
    return (await requestPage({ port: pages[index]?.port ?? 0 }, requestLimitMilliseconds)) !== null;
  });
  t.teardown(() => Promise.all([availability.stop(), writes.stop(), visitors.stop()]));
  await follow(t as Test, hasEnded('2'));
  updateSeconds = (performance.now() - beganAtMilliseconds) / 1_000;
  const [written, visited] = await Promise.all([writes.stop(), visitors.stop()]);
  await expectWrites(t as Test, 'two', written);
  note(t as Test, `high availability was missing for ${availability.stop().join(', ')} s`);
  note(
    t as Test,
    `${visited.acknowledged.length} pages were shown, ${visited.repeated} at the second attempt`,
  );
  t.same([...written.failures, ...visited.failures], [], 'no request failed twice');
  const downloads = [...source.downloadedBytes];
  note(t as Test, `downloaded: ${JSON.stringify(downloads)}`);
  const files = downloads.filter(([file]) => file.startsWith('/files/'));
  t.same(files, [[files[0]?.[0], source.sizeOf(files[0]?.[0] ?? '')]], 'the site downloads one file, once');
  t.match(files[0]?.[0], /\.patch$/);
  await expectResult(t as Test, '2');
});

/** Cuts the power while the rollout updates this many machines. The last loss comes well before the end. */
function losePowerDuring(t: Test, count: number, machineCount: number): Promise<void> {
  const withinSeconds = (0.6 * updateSeconds * machineCount) / machines.length;
  const onLoss = (names: readonly string[]): void =>
    note(t, `power loss of ${names.join(', ')} (seed ${seed})`);
  return losePower(machines, { count, withinSeconds, random, onLoss });
}

await t.test('a version whose agent crashes stops at the first machine, despite power losses', async (t) => {
  const writes = startWrites(machines, 'three');
  t.teardown(() => writes.stop());
  await releaseNow(three);
  const failure = /Version 3 failed on .*, so no other machine installs it/;
  await Promise.all([
    follow(t as Test, ({ problems }) => problems.some((problem) => failure.test(problem))),
    losePowerDuring(t as Test, 3, 1),
  ]);
  await expectWrites(t as Test, 'three', await writes.stop());
  await expectResult(t as Test, '2');
  const others = (await readSystems()).map(({ other }) => `${other?.version} ${other?.state}`);
  t.equal(others.filter((other) => other.startsWith('3')).join(), '3 failed', 'one machine has tried it');
  await waitUntil({ what: 'status shows the failure', limitSeconds: 360 }, async () =>
    (await askStatus(first))?.warnings.some((warning) => failure.test(warning)) ? true : null,
  );
});

await t.test('the cluster installs the next good version, despite power losses', async (t) => {
  const writes = startWrites(machines, 'four');
  t.teardown(() => writes.stop());
  await releaseNow(four);
  const [{ problems }] = await Promise.all([
    follow(t as Test, hasEnded('4')),
    losePowerDuring(t as Test, 7, 3),
  ]);
  t.same(problems, []);
  await expectWrites(t as Test, 'four', await writes.stop());
  await expectResult(t as Test, '4');
});
