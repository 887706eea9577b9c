/**
 * Three machines run a database, a web page and a nightly job for an hour. Meanwhile machines lose power, and
 * one command for each machine updates the system. Nobody does anything else.
 */
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import t, { type Test } from 'tap';
import { findForward, waitForHa } from '../../image/local/qemu/lab/observe.ts';
import { waitUntil } from '../../image/local/qemu/lab/wait.ts';
import { openImage } from '../../image/local/qemu/machine/image.ts';
import type { Machine } from '../../image/local/qemu/machine/machine.ts';
import type { SystemStatus } from '../../runtime/admin/protocol.ts';
import { untilWhole } from '../../runtime/admin/testing/cluster-waits.ts';
import { maxOutageSeconds, PageLoad, summarize } from '../../runtime/testing/page-load.ts';
import { findPages, manifest, waitForPage } from '../demo/page.ts';
import { copyOperatorKey, kubectl, writeKubeconfig } from '../kubectl-command.ts';
import { buildRecipe, readBuildReport, trivet } from '../trivet-command.ts';
import { DatabaseClient } from './testing/database-client.ts';
import { patiently } from './testing/operated-site.ts';
import { qemuCluster } from './testing/qemu-cluster.ts';
import { calm, formingLimitSeconds, stageLab } from './testing/stage.ts';

t.setTimeout(14_400_000);

const hourMilliseconds = 3_600_000;
const offMilliseconds = 60_000;
/** The limit is long, because QEMU emulates three machines at the same time. */
const updateLimitSeconds = 3_600;
/** The longest time in which no machine showed the page. */
const outageLimitSeconds = 15;
const visitorsPerSecond = 0.5;
const requestLimitMilliseconds = 5_000;

const recipe = 'qemu-tests/scenarios/testing/site.yaml';
const image = openImage(await buildRecipe(recipe, { quiet: true }));
const lab = stageLab(t, image, { ...calm, memoryMebibytes: 640 });
const updateFile = await buildUpdate();
const gateway = await lab.addGateway(3);
const machines = await lab.startMachines(3);
await waitForHa(machines, { limitSeconds: formingLimitSeconds });
const keys = copyOperatorKey(lab.directory);
const forwards = await Promise.all(machines.map((machine) => findForward(gateway, machine)));
const kubeconfigs = await Promise.all(
  forwards.map((forward, i) =>
    patiently('there is a kubeconfig', () =>
      writeKubeconfig(forward, path.join(lab.directory, `kubeconfig-${i}`), keys),
    ),
  ),
);
const pages = await findPages(gateway, machines);

/** Call this before the machines start, because the build needs both processors. */
async function buildUpdate(): Promise<string> {
  const [newer, out] = [path.join(lab.directory, 'newer.yaml'), path.join(lab.directory, 'newer')];
  writeFileSync(newer, `extends: ${path.resolve(recipe)}\nversion: 9.0.0\n`);
  await buildRecipe(newer, { outputDirectory: out, quiet: true });
  return path.join(out, readBuildReport(out).files.update);
}

/** Runs kubectl through the first machine that answers. */
async function ask(...words: string[]): Promise<string> {
  const what = `kubectl ${words.join(' ')} succeeds`;
  return await waitUntil({ what, limitSeconds: 900, pauseMilliseconds: 5_000 }, async () => {
    for (const kubeconfig of kubeconfigs) {
      const answer = await kubectl(kubeconfig, ['--request-timeout=60s', ...words]).catch(() => null);
      if (answer !== null) return { answer };
    }
    return null;
  }).then(({ answer }) => answer);
}

async function waitForApplications(): Promise<void> {
  await waitForHa(machines, { limitSeconds: formingLimitSeconds });
  await ask('rollout', 'status', 'deployment/page', '--timeout=50s');
  await ask('wait', '--for=condition=Ready', 'pod/database-0', '--timeout=50s');
}

/** Cuts the power of a machine for a minute, then waits until everything works again. */
async function interrupt(machine: Machine): Promise<void> {
  await machine.cutPower();
  await new Promise((resolve) => setTimeout(resolve, offMilliseconds));
  await machine.powerOn();
  await waitForApplications();
}

await ask(
  'wait',
  '--for=condition=Ready',
  ...pages.map(({ nodeName }) => `node/${nodeName}`),
  '--timeout=50s',
);
await ask('apply', '-f', manifest, '-f', 'qemu-tests/scenarios/testing/site-objects.yaml');
await waitForApplications();
await waitForPage(pages);
const startedAtMilliseconds = performance.now();
const visitors = new PageLoad(pages, visitorsPerSecond, requestLimitMilliseconds);
const database = new DatabaseClient(kubeconfigs);
t.teardown(() => Promise.all([visitors.stop(), database.stop()]));

async function waitForEntries(): Promise<void> {
  const wanted = database.acknowledged.length + 20;
  await waitUntil({ what: 'the database acknowledges 20 more entries', limitSeconds: 900 }, async () =>
    database.acknowledged.length >= wanted ? true : null,
  );
}

async function expectEntries(t: Test): Promise<void> {
  const acknowledged = [...database.acknowledged];
  const stored = await ask('exec', 'database-0', '--', 'redis-cli', 'lrange', 'entries', '0', '-1');
  const entries = new Set(stored.trim().split('\n').map(Number));
  const lost = acknowledged.filter((entry) => !entries.has(entry));
  t.equal(lost.join(' '), '', `the database has all ${acknowledged.length} acknowledged entries`);
}

await t.test('the database returns with its data after its machine lost power', async (t) => {
  const placeOf = (): Promise<string> =>
    ask('get', 'pod', 'database-0', '--output=jsonpath={.spec.nodeName}');
  const node = await placeOf();
  const machine = machines[pages.findIndex(({ nodeName }) => nodeName === node)] as Machine;
  await waitForEntries();
  await interrupt(machine);
  t.equal(await placeOf(), node, 'the database stays where its data is');
  await waitForEntries();
  await expectEntries(t as Test);
});

await t.test('the applications survive the loss of the leader', async (t) => {
  await interrupt((await untilWhole(qemuCluster(machines), { limitSeconds: 900 })).leader);
  await expectEntries(t as Test);
});

await t.test('one command for each machine updates the system', async (t) => {
  for (const [i, machine] of machines.entries()) {
    const server = `127.0.0.1:${forwards[i]?.peerPort}`;
    await trivet(['update', 'install', updateFile, '--server', server, '--keys', keys]);
    const isGood = async (): Promise<true | null> => {
      const system = (await machine.request('update.status')) as SystemStatus;
      return system.version === '9.0.0' && system.state === 'good' ? true : null;
    };
    const what = `${machine.name} runs the new version`;
    t.ok(await waitUntil({ what, limitSeconds: updateLimitSeconds, pauseMilliseconds: 5_000 }, isGood), what);
    await waitForApplications();
    await expectEntries(t as Test);
  }
});

await t.test('after an hour, nothing is lost', async (t) => {
  const leftMilliseconds = startedAtMilliseconds + hourMilliseconds - performance.now();
  await new Promise((resolve) => setTimeout(resolve, Math.max(0, leftMilliseconds)));
  await waitForApplications();
  await Promise.all([visitors.stop(), database.stop()]);

  await expectEntries(t as Test);

  const requests = visitors.since(pages.map(({ name }) => name));
  const outageSeconds = maxOutageSeconds(requests);
  t.comment(`visitors: ${JSON.stringify(summarize(requests))}; nobody answered for ${outageSeconds} s`);
  t.ok(outageSeconds <= outageLimitSeconds, 'some machine always showed the page');

  const jobs = JSON.parse(await ask('get', 'jobs', '--output=json')) as { readonly items: readonly Job[] };
  const times = jobs.items.map(scheduledMinutes).toSorted((a, b) => a - b);
  const [first = 0] = times;
  t.ok(times.length >= 5, `the nightly job ran ${times.length} times`);
  t.same(
    times,
    times.map((_, i) => first + 10 * i),
    'the nightly job ran every ten minutes, and never twice',
  );
  const unfinished = jobs.items.filter(({ status }) => status.succeeded !== 1);
  t.ok(unfinished.length <= 1, 'every run succeeded, except perhaps one that has just begun');
});

interface Job {
  readonly metadata: { readonly annotations: Readonly<Record<string, string>> };
  readonly status: { readonly succeeded?: number };
}

/** The time for which the job was scheduled, in minutes since 1970. */
function scheduledMinutes({ metadata }: Job): number {
  return Date.parse(metadata.annotations['batch.kubernetes.io/cronjob-scheduled-timestamp'] ?? '') / 60_000;
}
