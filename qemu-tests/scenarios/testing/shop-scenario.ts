/** A booted site takes a good and a bad release of the shop, while a visitor reads and writes. */
import type { Test } from 'tap';
import { waitUntil } from '../../../image/local/qemu/lab/wait.ts';
import { inspectSite, patiently } from './operated-site.ts';
import { buildShop, patchBetween } from './shop-releases.ts';
import { bootSite, createClaim, expectRecords, outcomeOf, readSystems, showProgress } from './shop-site.ts';
import { note, type ShopVisitor } from './shop-visitor.ts';

export const timeout = 6 * 3_600_000;

/** Returns the visitor's count of requests for the page. */
export async function takeReleases(root: Test, count: 1 | 3): Promise<ShopVisitor['pages']> {
  const [first, second, third] = [await buildShop(1), await buildShop(2), await buildShop(3)];
  // Three emulated machines would spend an hour on copying whole updates.
  const good = count === 1 ? second.update : await patchBetween(first.update, second.update);
  const bad = count === 1 ? third.update : await patchBetween(second.update, third.update);
  const site = await bootSite(root, first.raw, count);
  const { nodes, visitor } = site;
  const node = nodes[0]!;
  const install = async (file: string) =>
    note(await node.trivet('update', 'install', file, count === 1 ? '--wait' : '--all'));
  const step = async (name: string, body: (t: Test) => Promise<void>): Promise<void> => {
    if (!root.passing()) return;
    await root.test(name, { timeout }, body);
    note(`${JSON.stringify(visitor.pages)}, ${visitor.acknowledged.length} records`);
    if (!root.passing()) await inspectSite(root, site);
  };
  const progress = showProgress(nodes);
  await step('the first release runs', async (t) => {
    await createClaim(node, site.lab.directory, count);
    await expectRecords(t, visitor, 1);
    await patiently('it has passed its trial', async () => (await outcomeOf(node, 1)) === 'passed' || null);
    visitor.start();
  });
  await step('one command installs a good release', async (t) => {
    await install(good);
    t.equal(await patiently('the verdict is shown', () => outcomeOf(node, 2)), 'passed');
    const systems = await patiently('all machines report their system', () => readSystems(nodes));
    for (const system of systems) t.has(system, { version: '2', state: 'good' });
    await expectRecords(t, visitor, 2);
  });
  await step('a bad release is rolled back, and its machine returns', async (t) => {
    await t.rejects(
      install(bad),
      /ended with 1.*(Version 3 failed on this site|shop 3 (is being|was) rolled back)/s,
    );
    const wait = { what: 'all machines run release 2', limitSeconds: 5_400, pauseMilliseconds: 10_000 };
    const systems = await waitUntil(wait, async () => {
      const all = await readSystems(nodes);
      return all.every(({ version, state }) => version === '2' && state === 'good') ? all : null;
    });
    t.strictSame(
      systems.flatMap(({ other }) => (other?.version === '3' ? other.state : [])),
      ['failed'],
    );
    const earlier = visitor.acknowledged.length;
    await patiently('the visitor writes again', async () => visitor.acknowledged.length > earlier || null);
    await expectRecords(t, visitor, 2);
    t.equal(await patiently('the verdict is shown', () => outcomeOf(node, 3)), 'undone');
    await t.rejects(install(bad), /--retry/);
  });
  clearInterval(progress);
  await visitor.stop();
  return visitor.pages;
}
