/** Cuts the power during chosen steps of a rollout. The machines' consoles show when a step begins. */
import { setTimeout as pause } from 'node:timers/promises';
import type { Machine } from '../../../image/local/qemu/machine/machine.ts';
import { pick, type Random } from '../../../runtime/raft/testing/seeded-random.ts';

const stepLines = {
  checking: /Reading it once before anything is changed/,
  writing: /Writing version \S+ to slot/,
  installed: /Version \S+ is installed/,
  restarting: /this machine restarts with a new version/,
  trial: /Version \S+ in slot . is on trial/,
  kept: /Version \S+ is good/,
} as const;

export interface PowerLoss {
  readonly step: keyof typeof stepLines;
  /** The machine that takes the step, one of the others, or all of them. */
  readonly victim: 'updating' | 'other' | 'site';
}

export interface PowerLossOptions {
  /** Each loss waits for the first such step after the step of the previous loss. */
  readonly losses: readonly PowerLoss[];
  /** A loss comes at a random moment within this time after its step has begun. */
  readonly withinSeconds: number;
  readonly random: Random;
  /** Cancels the losses that have not begun. */
  readonly signal: AbortSignal;
  readonly tell: (sentence: string) => void;
}

const maxOffSeconds = 20;
const pollMilliseconds = 100;

/** Returns the number of losses that it has caused. All machines have power again then. */
export async function losePower(machines: readonly Machine[], options: PowerLossOptions): Promise<number> {
  const { losses, withinSeconds, random, signal, tell } = options;
  const unread: { readonly machine: Machine; readonly line: string }[] = [];
  using listeners = new DisposableStack();
  for (const machine of machines)
    listeners.defer(machine.console.onLine((line) => unread.push({ machine, line })));
  const untilStep = async (step: PowerLoss['step']): Promise<Machine | null> => {
    while (!signal.aborted) {
      const next = unread.shift();
      if (next === undefined) await pause(pollMilliseconds);
      else if (stepLines[step].test(next.line)) return next.machine;
    }
    return null;
  };
  for (const [count, { step, victim }] of losses.entries()) {
    const updating = await untilStep(step);
    await pause(random() * withinSeconds * 1_000);
    if (updating === null || signal.aborted) return count;
    const others = machines.filter((machine) => machine !== updating);
    const victims = { updating: [updating], other: [pick(random, others)], site: machines }[victim];
    tell(`power loss of ${victims.map(({ name }) => name).join(', ')}; step of ${updating.name}: ${step}`);
    await Promise.all(victims.map((machine) => machine.cutPower()));
    await pause(random() * maxOffSeconds * 1_000);
    await Promise.all(victims.map((machine) => machine.powerOn()));
  }
  return losses.length;
}
