/**
 * A site of three machines with Trivet 0.5.0 updates itself to the current version. It has an ingress,
 * backups in a bucket, and an SQLite database on a replicated volume. One machine falls back once, while a
 * visitor reads and writes.
 */
import t, { type Test } from 'tap';
import { releasedCommits } from '../../image/dev/released-versions.ts';
import { startSeaweed, withSeaweed } from '../../image/fleet/testing/seaweed.ts';
import { askInfo, askStatus, readStatus, waitForHa } from '../../image/local/qemu/lab/observe.ts';
import { waitUntil } from '../../image/local/qemu/lab/wait.ts';
import type { SystemStatus } from '../../runtime/admin/protocol.ts';
import { protocol } from '../../runtime/base/protocol.ts';
import { commit } from '../../runtime/base/version.ts';
import { waitForSystem } from '../rollback/cell.ts';
import { buildRecipe } from '../trivet-command.ts';
import { inspectSite, patiently, type SiteNode } from './testing/operated-site.ts';
import { buildRelease, needsHistory } from './testing/released-image.ts';
import { untilComplete } from './testing/replicated-volume.ts';
import { backUpSite } from './testing/restore-site.ts';
import { writeUpgradeRecipes } from './testing/shop-releases.ts';
import { bootSite, createClaim, expectRecords, readSystems, showProgress } from './testing/shop-site.ts';
import { note } from './testing/shop-visitor.ts';
import { stageDirectory } from './testing/stage.ts';
import { openUpdateSource } from './testing/update-source.ts';
import { announcingStarts, useUpTries } from './testing/use-up-tries.ts';

const timeout = 8 * 3_600_000;
const updateLimitSeconds = 10_800;
t.setTimeout(timeout);

t.test(
  'a site of 0.5.0 loses nothing',
  { skip: needsHistory.skip || withSeaweed.skip, timeout },
  async (t) => {
    const { site, release } = await prepareSite(t);
    const { nodes, visitor } = site;
    const node = nodes[0]!;
    const readMembers = () => Promise.all(nodes.map(({ machine }) => askInfo(machine)));
    const step = async (name: string, body: (t: Test) => Promise<void>): Promise<void> => {
      if (!t.passing()) return;
      await t.test(name, { timeout }, body);
      note(`${JSON.stringify(visitor.pages)}, ${visitor.acknowledged.length} records`);
      if (!t.passing()) await inspectSite(t, site);
    };
    const expectWrites = async (t: Test, shop: number): Promise<void> => {
      const earlier = visitor.acknowledged.length;
      await patiently('the visitor writes', async () => visitor.acknowledged.length > earlier + 2 || null);
      await expectRecords(t, visitor, shop);
    };
    const progress = showProgress(nodes);
    const members = await readMembers();
    const backup = { id: '', records: [] as readonly string[] };

    await step('version 0.5.0 serves the shop, and makes a backup', async (t) => {
      await expectCommit(t, nodes, releasedCommits['0.5.0']);
      await createClaim(node, site.lab.directory, nodes.length);
      await expectRecords(t, visitor, 1);
      visitor.start();
      await expectWrites(t, 1);
      backup.records = [...visitor.acknowledged];
      await backUpSite(t, node);
      backup.id = JSON.parse(
        await patiently('it is listed', () => node.trivet('backups', '--json')),
      ).backups[0].id;
    });
    await step('a machine with a copy of the volume falls back', async (t) => {
      const { writer, copy } = await untilComplete(nodes);
      release();
      await patiently('the update is requested', () => node.trivet('update', 'now'));
      const { machine, name } = await untilMemberOnTrial([writer, copy]);
      note(`${name} is on trial, and is reset`);
      await useUpTries(machine);
      const system = await waitForSystem(machine, 'its agent answers', () => true);
      t.has(system, { version: '1', slot: 'a', other: { version: '2', state: 'failed' } });
      await waitForHa(site.lab.machines, { limitSeconds: updateLimitSeconds });
      await untilComplete(nodes);
      await patiently(
        'the fallback is reported',
        async () =>
          (await readStatus(node.machine)).problems?.find(({ code }) =>
            /^Update(Postponed|Failed)/.test(code),
          ) ?? null,
      );
    });
    await step('the second attempt updates all machines', async (t) => {
      const earlierFailures = visitor.pages.failures;
      await patiently('the update is requested', () => node.trivet('update', 'now', '--retry'));
      const wait = { what: 'all are updated', limitSeconds: updateLimitSeconds, pauseMilliseconds: 10_000 };
      await waitUntil(wait, async () => {
        const systems = await readSystems(nodes);
        return systems.every((system) => system.version === '2' && system.state === 'good') || null;
      });
      for (const [index, member] of (await readMembers()).entries())
        t.equal(member.id, members[index]!.id, 'the machine has kept its identity');
      await expectCommit(t, nodes, commit());
      await patiently(
        'the site is migrated',
        async () => (await readStatus(node.machine)).protocol === protocol || null,
      );
      // The visitor still trusts only the CA that version 0.5.0 has made.
      await expectWrites(t, 2);
      await untilComplete(nodes);
      await untilHealthy(node);
      t.equal(visitor.pages.failures, earlierFailures, 'no visit has failed during the update');
    });
    clearInterval(progress);
    await visitor.stop();
    await step('the repository takes a new backup, and gives the old one back', async (t) => {
      const { clusterName } = await readStatus(node.machine);
      t.not(JSON.parse(await node.trivet('backups', 'run', '--json')).id, backup.id);
      note(await node.trivet('backups', 'check'));
      note(
        await node.trivet(
          'restore',
          '--claim',
          'default/ledger',
          '--backup',
          backup.id,
          '--confirm',
          clusterName,
        ),
      );
      const newest = visitor.acknowledged.at(-1)!;
      const records = await patiently('the ledger has only its old records', async () => {
        const found = await visitor.recordsOf(2);
        return found?.includes(newest) ? null : found;
      });
      t.strictSame(
        backup.records.filter((record) => !records.includes(record)),
        [],
      );
    });
  },
);

async function prepareSite(t: Test) {
  const { before, after } = writeUpgradeRecipes();
  note('building both versions');
  const old = await buildRelease(releasedCommits['0.5.0'], before);
  const source = await openUpdateSource(t, stageDirectory(t), await startSeaweed(t));
  const first = await source.publish(old.file);
  const { release } = await source.publish(await buildRecipe(after, { quiet: true }));
  first.release();
  return {
    site: await bootSite(t, old.file, 3, { webPort: source.port, machine: announcingStarts }),
    release,
  };
}

/** Agents of 0.5.0 report the version of their recipe, so only the commit tells which Trivet runs. */
async function expectCommit(t: Test, nodes: readonly SiteNode[], wanted: string): Promise<void> {
  for (const { name, kubectl } of nodes) {
    const answer = await patiently(`${name} tells its version`, () => kubectl('get', '--raw', '/version'));
    t.equal(JSON.parse(answer).gitCommit.slice(0, 7), wanted.slice(0, 7));
  }
}

/** Waits until the current version has opened the data of one of these machines, and knows the leader. */
function untilMemberOnTrial(nodes: readonly SiteNode[]): Promise<SiteNode> {
  const isOnTrial = async ({ machine }: SiteNode): Promise<boolean> => {
    const system = (await machine.request('update.status').catch(() => null)) as SystemStatus | null;
    return system?.version === '2' && system.state === 'trial' && Boolean((await askStatus(machine))?.leader);
  };
  const wait = { what: 'a member is on trial', limitSeconds: updateLimitSeconds, pauseMilliseconds: 3_000 };
  return waitUntil(wait, async () => nodes[(await Promise.all(nodes.map(isOnTrial))).indexOf(true)] ?? null);
}

async function untilHealthy({ machine, kubectl }: SiteNode): Promise<void> {
  await patiently('the site has no problem with its health, and no cordoned node', async () => {
    const { problems } = await readStatus(machine);
    const titles = problems!.filter(({ isHealth }) => isHealth).map(({ title }) => title);
    if (titles.length > 0) throw new Error(titles.join(' '));
    return (await kubectl('get', 'nodes', '--output=jsonpath={..unschedulable}')) === '' || null;
  });
}
