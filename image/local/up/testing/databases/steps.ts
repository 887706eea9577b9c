/** The things that happen to the databases' site. Each step ends when its result can be checked. */
import { setTimeout as pause } from 'node:timers/promises';
import type { Test } from 'tap';
import type { DatabaseSite, Image } from './open-site.ts';

export interface History {
  /** The image whose release must run. */
  good: Image;
  /** The highest version so far. */
  newest: number;
  /** The migrations that the data must have, and those that it must have lost. */
  readonly tables: Map<number, boolean>;
}

type Step = (t: Test) => Promise<void>;

export function stepsOf(site: DatabaseSite, history: History, random: () => number): Record<string, Step> {
  const { clients, run, trivet, backupFile, clusterName, hasSlots } = site;
  const nextImage = (changes: Partial<Image> = {}): Image => ({
    number: ++history.newest,
    name: history.good.name,
    ...changes,
  });
  const renamed = () => ({ name: `db-${history.newest + 1}` });
  const returnTo = (t: Test, text: string): void => {
    const time = /\d{4}-\d\d-\d\dT[\d:]+Z/.exec(text)?.[0] ?? text;
    t.comment(`back to ${time}, without ${clients.map((one) => one.returnTo(time)).join(' and ')} rows`);
  };
  const release = async (
    t: Test,
    changes: Partial<Image>,
    expected: string,
    during?: () => Promise<void>,
  ) => {
    const image = nextImage(changes);
    await site.publish(image);
    await during?.();
    const { outcome, unrepaired, reason } = await site.untilVerdict();
    t.strictSame([outcome, unrepaired], [expected, undefined], `the verdict. ${reason}`);
    if (outcome === 'passed') history.good = image;
    if (image.migrates) history.tables.set(image.number, outcome !== 'undone');
    return reason;
  };
  const rollBackWithData = async (t: Test, earlier: Image): Promise<void> => {
    t.match(await trivet('update', 'rollback'), { code: 1, err: /Job default.migrate has run.*--with-data/ });
    returnTo(t, await run('update', 'rollback', '--with-data', '--confirm', clusterName));
    history.good = earlier;
    history.tables.set(history.newest, false);
  };
  const backUp = async (): Promise<string> => {
    const { volumes } = JSON.parse(await run('backup', backupFile, '--force', '--strict', '--json'));
    return volumes[0].copiedAt;
  };
  /** The blank machine's own databases acknowledge rows too, until the restore replaces them. */
  const restoreOn = async (t: Test, image: Image): Promise<void> => {
    const time = await backUp();
    await site.restoreOn(image);
    returnTo(t, time);
  };
  const failedMigration = { migrates: true, hasCrashingWeb: true };
  return {
    'a changed setting': async (t) => void (await release(t, {}, 'passed')),
    'a broken setting': async (t) => void (await release(t, { isBroken: true }, 'undone')),
    'a renamed Deployment, with a power cut': async (t) =>
      void (await release(t, renamed(), 'passed', () =>
        pause((hasSlots ? 20_000 : 0) + random() * 15_000).then(site.cutPower),
      )),
    'a renamed and broken Deployment': async (t) =>
      void (await release(t, { ...renamed(), isBroken: true }, 'undone')),
    'the rollback of a renaming': async (t) => {
      const earlier = history.good;
      await release(t, renamed(), 'passed');
      await run('update', 'rollback');
      history.good = earlier;
    },
    'a migration': async (t) => {
      await release(t, { migrates: true }, 'passed');
      t.match(await trivet('update', 'rollback'), { code: 1, err: /Job default.migrate has run/ });
    },
    'a failed migration that goes back with its data': async (t) =>
      returnTo(t, await release(t, { ...failedMigration, rules: { undoData: true } }, 'undone')),
    'a migration that an operator turns back': async (t) => {
      const [earlier, isGood] = [history.good, random() < 0.5];
      const changes = { ...failedMigration, hasCrashingWeb: !isGood, rules: { snapshotFirst: true } };
      await release(t, changes, isGood ? 'passed' : 'stopped');
      await rollBackWithData(t, earlier);
    },
    'a power cut': site.cutPower,
    'a snapshot and its revert': async (t) => {
      const name = `at-${Date.now()}`;
      await run('volumes', 'snapshot', 'default/data', '--name', name);
      const { err } = await trivet('volumes', 'revert', `default/data-${name}`);
      await run('volumes', 'revert', `default/data-${name}`, '--confirm', clusterName);
      returnTo(t, err);
    },
    'a backup and the restore of its PVC': async (t) => {
      const time = await backUp();
      await run('restore', backupFile, '--claim', 'default/data', '--confirm', clusterName);
      returnTo(t, time);
    },
    'a restore on a newer image': async (t) => {
      const image = nextImage(renamed());
      await restoreOn(t, image);
      // Without versions, the site cannot know that the image is newer, and keeps the backup's release.
      if (!hasSlots) return;
      t.has(await site.untilVerdict(), { outcome: 'passed' });
      history.good = image;
    },
    'a restore on an older image': (t) => restoreOn(t, { number: history.good.number - 1, name: 'db-old' }),
  };
}
