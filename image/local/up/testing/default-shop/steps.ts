/** The things that happen to the shop. Each step ends when its result can be checked. */
import { setTimeout as pause } from 'node:timers/promises';
import type { Test } from 'tap';
import { hasHelm, type Shop } from './open-shop.ts';
import type { Project } from './projects.ts';

export interface History {
  /** The project that must run. */
  good: Project;
  /** The highest version so far. */
  newest: number;
  chart: number;
  plain: number;
}

type Step = (t: Test) => Promise<unknown>;

/** A node takes pods only while this much of its disk is free. */
const spareBytes = 512 * 2 ** 20;

export function stepsOf(shop: Shop, history: History, random: () => number): Record<string, Step> {
  const cutPower = () => shop.cutPower(`node-${1 + Math.floor(random() * 3)}`);
  const release = async (
    t: Test,
    changes: Partial<Project>,
    expected: RegExp,
    during?: () => Promise<void>,
  ) => {
    const version = ++history.newest;
    const project = {
      ...history.good,
      migratesBooks: false,
      webConverts: false,
      version,
      programs: version,
      ...changes,
    };
    const { outcome, unrepaired, reason } = await shop.release(project, during);
    t.match(unrepaired ?? outcome, expected, `the verdict is ${outcome}. ${reason}`);
    if (outcome === 'passed') history.good = project;
    // The developer repairs a stopped release, and keeps its formats.
    if (outcome === 'stopped') await release(t, { ...changes, fault: undefined }, /^passed$/);
    return reason;
  };
  const till = () => ({ tillFormat: history.good.tillFormat + 1 });
  const web = () => ({ webFormat: history.good.webFormat + 1 });
  const samePrograms = () => ({
    programs: history.good.programs,
    migratesBooks: history.good.migratesBooks,
    webConverts: history.good.webConverts ?? false,
  });
  return {
    'a program converts at its start': (t) => release(t, till(), /^passed$/),
    'a program converts and crashes': (t) => release(t, { ...till(), fault: 'till' }, /^undone$/),
    'programs crash at once, after an idle migration': (t) => release(t, { fault: 'syntax' }, /^undone$/),
    'a program converts and serves, and another crashes': (t) =>
      release(t, { ...till(), fault: 'sign' }, /^stopped$/),
    'migrations of both databases, with a power cut': (t) =>
      release(t, { ...till(), ...web(), migratesBooks: true }, /^passed$/, () =>
        pause(random() * 25_000).then(cutPower),
      ),
    'PostgreSQL is migrated, and its program crashes': (t) =>
      release(t, { ...web(), fault: 'web' }, /^stopped$/),
    'a program converts PostgreSQL at its start, and crashes': (t) =>
      release(t, { ...web(), webConverts: true, fault: 'web' }, /^stopped$/),
    'a migration of SQLite fails after its work': (t) =>
      release(t, { ...till(), migratesBooks: true, fault: 'books' }, /^undone$/),
    'a new key, beside a program that crashes': async (t) => {
      const keys = history.good.keys + 1;
      await release(t, { ...samePrograms(), keys, fault: 'sign' }, /^undone$/);
      history.good = { ...history.good, keys };
    },
    'a mistyped variable': (t) => release(t, { ...samePrograms(), fault: 'variable' }, /^undone$/),
    'kubectl rollout restart': shop.restartPlain,
    'kubectl apply': () => shop.applyPlain(++history.plain),
    ...(hasHelm && { 'helm upgrade, with a hook': () => shop.upgradeChart(++history.chart) }),
    'a power cut': cutPower,
    'a full disk': () => pause(20_000).finally(shop.fillDisk(0)),
    'a program converts and crashes without room for a copy': async (t) => {
      const inBooks = (script: string) => shop.kubectl(['exec', 'deployment/till', '--', 'sh', '-c', script]);
      await inBooks('head -c 300M /dev/zero >/books/photos');
      const reason = await release(t, { ...till(), fault: 'till' }, /^stopped$/).finally(
        shop.fillDisk(spareBytes + 2e8),
      );
      t.match(reason, /no copy/);
      await inBooks('rm /books/photos');
    },
  };
}
