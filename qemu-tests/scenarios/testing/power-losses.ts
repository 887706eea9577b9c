/** Cuts the power of random machines at random moments. */
import { setTimeout as pause } from 'node:timers/promises';
import { askStatus } from '../../../image/local/qemu/lab/observe.ts';
import { waitUntil } from '../../../image/local/qemu/lab/wait.ts';
import type { Machine } from '../../../image/local/qemu/machine/machine.ts';
import { pick, type Random } from '../../../runtime/raft/testing/seeded-random.ts';

export interface PowerLossOptions {
  readonly count: number;
  /**
   * The moments are spread evenly at random over this time. The time stands still from a loss until the
   * machines answer again.
   */
  readonly withinSeconds: number;
  readonly random: Random;
  /** Called before each loss, with the names of the machines. */
  readonly onLoss: (names: readonly string[]) => void;
}

/** The fraction of the losses that hit all machines at once. */
const wholeSiteShare = 0.2;
const maxOffSeconds = 20;
/** The limit is long, because a machine may first try a bad version three times. */
const returnLimitSeconds = 3_000;

/** Resolves when the machines answer after the last loss. */
export async function losePower(machines: readonly Machine[], options: PowerLossOptions): Promise<void> {
  const { count, withinSeconds, random, onLoss } = options;
  const moments = Array.from({ length: count }, () => random() * withinSeconds).toSorted((a, b) => a - b);
  for (const [index, moment] of moments.entries()) {
    await pause((moment - (moments[index - 1] ?? 0)) * 1_000);
    const victims = random() < wholeSiteShare ? machines : [pick(random, machines)];
    onLoss(victims.map(({ name }) => name));
    await Promise.all(victims.map((machine) => machine.cutPower()));
    await pause(random() * maxOffSeconds * 1_000);
    await Promise.all(victims.map((machine) => machine.powerOn()));
    await Promise.all(victims.map(untilAnswer));
  }
}

async function untilAnswer(machine: Machine): Promise<void> {
  const what = `${machine.name} answers after its power loss`;
  const report = (): string => machine.report();
  await waitUntil({ what, limitSeconds: returnLimitSeconds, pauseMilliseconds: 2_000, report }, () =>
    askStatus(machine),
  );
}
