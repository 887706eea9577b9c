/**
 * Debian's PostgreSQL runs on a replicated volume, while machines lose their power or their network. No
 * command helps it to recover.
 */

import t, { type Test } from 'tap';
import { startSeaweed, withSeaweed } from '../../image/fleet/testing/seaweed.ts';
import { inspectSite, operateSite, patiently, type SiteNode } from './testing/operated-site.ts';
import { createTable, PostgresClients, query } from './testing/postgres-clients.ts';
import { type Roles, readRecord, untilComplete } from './testing/replicated-volume.ts';
import { backUpSite, restoreSite } from './testing/restore-site.ts';
import { shutdownFaults } from './testing/shutdown-faults.ts';
import { stageImage, stageLab } from './testing/stage.ts';

const timeout = 14_400_000;
t.setTimeout(timeout);
// Without a plan, tap would end this file and switch the machines off during a wait between two steps.
t.plan(9);

const image = await stageImage('qemu-tests/scenarios/testing/postgres.yaml');
const lab = stageLab(t, image, { direct: true, memoryMebibytes: 1024 });
const bucketPort = withSeaweed.skip ? null : await startSeaweed(t);
const site = await operateSite(lab, bucketPort);
const { nodes } = site;
const [first] = nodes;
for (const { name, machine, forward } of nodes)
  t.comment(`${machine.name} is ${name}: --server 127.0.0.1:${forward.peerPort} --keys ${site.keys}`);
const clients = new PostgresClients(nodes.map(({ forward }) => forward.pagePort));
t.teardown(() => clients.stop());

/** Each step needs the earlier ones. */
async function step(name: string, body: (t: Test) => Promise<void>): Promise<void> {
  if (!t.passing()) return void (await t.test(name, { skip: 'an earlier step has failed' }, body));
  await t.test(name, { timeout }, async (t) => {
    await body(t).catch((error: unknown) => t.error(error));
    if (!t.passing()) await inspectSite(t, site);
  });
}

async function untilMoved({ writer, third }: Roles): Promise<void> {
  await patiently(`another machine than ${writer.name} is the writer`, async () => {
    const record = await readRecord(third);
    if (!record?.writer || record.writer === writer.name) throw new Error(JSON.stringify(record));
  });
}

async function checkRows(t: Test, through: SiteNode): Promise<void> {
  const wanted = clients.committed.length + 2 * nodes.length;
  await patiently('the database commits new rows', async () => clients.committed.length >= wanted || null);
  const missing = await patiently('the rows are read', () => clients.missingAt(through.forward.pagePort));
  t.same(missing, [], `none of at least ${wanted} committed rows is missing`);
}

/** The router still reaches the machine, so its clients keep trying. */
function isolate({ machine }: SiteNode): void {
  const others = lab.machines.filter((other) => other !== machine).map(({ name }) => name);
  lab.virtualSwitch.partition([machine.name], others);
}

await step('the database starts on a replicated volume', async (t) => {
  await patiently('the addon runs', () => first.trivet('enable', 'storage', '--timeout', '300'));
  await patiently('the objects exist', () =>
    first.kubectl('apply', '--validate=false', '-f', 'qemu-tests/scenarios/testing/postgres-objects.yaml'),
  );
  await patiently('the table exists', () => query(first.forward.pagePort, createTable));
  await checkRows(t, first);
});

await step('it returns on another machine when its own loses power', async (t) => {
  const roles = await untilComplete(nodes);
  await roles.writer.machine.cutPower();
  await untilMoved(roles);
  await checkRows(t, roles.third);
  await roles.writer.machine.powerOn();
});

await step('it continues when the other copy is cut off', async (t) => {
  const { writer, copy } = await untilComplete(nodes);
  isolate(copy);
  await checkRows(t, writer);
  lab.virtualSwitch.heal();
});

await step('it moves when its own machine is cut off', async (t) => {
  const roles = await untilComplete(nodes);
  isolate(roles.writer);
  await untilMoved(roles);
  await checkRows(t, roles.third);
  lab.virtualSwitch.heal();
});

await step('it continues when only the link between the copies breaks', async (t) => {
  const { writer, copy, third } = await untilComplete(nodes);
  lab.virtualSwitch.partition([writer.machine.name], [copy.machine.name]);
  await checkRows(t, third);
  lab.virtualSwitch.heal();
});

await step('it returns when both copies lose power at once', async (t) => {
  const { writer, copy, third } = await untilComplete(nodes);
  await Promise.all([writer, copy].map(({ machine }) => machine.cutPower()));
  await Promise.all([writer, copy].map(({ machine }) => machine.powerOn()));
  await checkRows(t, third);
  const table = await patiently('the volume is healthy', async () => {
    const text = await third.trivet('volumes');
    if (!text.includes('Healthy')) throw new Error(text);
    return text;
  });
  t.match(table, /default\/data-postgres-0 +replicated +128 MiB .*\(writer\)/);
});

await step('its PVC grows while it runs', async (t) => {
  const claim = 'pvc/data-postgres-0';
  const patch = JSON.stringify({ spec: { resources: { requests: { storage: '192Mi' } } } });
  await patiently('the PVC is changed', () => first.kubectl('patch', claim, '-p', patch));
  await patiently('the PVC has grown', () =>
    first.kubectl('wait', claim, '--for=jsonpath={.status.capacity.storage}=192Mi'),
  );
  const size = await patiently('the pod tells the size', () =>
    first.kubectl('exec', 'postgres-0', '--', 'df', '-m', '--output=size', '/data'),
  );
  t.ok(Number(/\d+$/.exec(size.trim())) > 128, 'the file system has grown too');
  await checkRows(t, first);
});

await step('its machine shuts down cleanly, and returns', async (t) => {
  const { writer, third } = await untilComplete(nodes);
  const before = writer.machine.console.lines.length;
  await patiently('the machine agrees to shut down', () => writer.trivet('shutdown'));
  await patiently('the machine is off', async () => !writer.machine.isRunning || null);
  t.strictSame(shutdownFaults(writer.machine.console.lines.slice(before)), []);
  await writer.machine.powerOn();
  await checkRows(t, third);
  await untilComplete(nodes);
});

await clients.stop();

const lastStep = 'the site is destroyed, and restored from the bucket on blank machines';
if (bucketPort === null) await t.test(lastStep, withSeaweed, async () => {});
else
  await step(lastStep, async (t) => {
    await backUpSite(t, first);
    const blank = stageLab(t, image, { direct: true, memoryMebibytes: 1024 });
    const { pagePort } = await restoreSite(t, site, blank, bucketPort);
    const missing = await patiently('the rows are read', () => clients.missingAt(pagePort));
    t.same(missing, [], `all ${clients.committed.length} committed rows are back`);
  });
