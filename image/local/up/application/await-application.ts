/** Waits until the application is ready or has clearly failed, and never longer than a limit. */
import { setTimeout as pause } from 'node:timers/promises';
import { messageOf } from '../../../../runtime/base/message-of.ts';
import { type ApplicationState, isUndone } from './application-state.ts';

export interface WaitOptions {
  readonly observe: () => Promise<ApplicationState>;
  readonly waitSeconds: number;
  readonly onStep: (text: string) => void;
  /** Tests replace the time. */
  readonly clock?: { readonly now: () => number; readonly pause: (milliseconds: number) => Promise<void> };
}

type Phase = 'starting' | 'ready' | 'withoutAddress' | 'failing';

/**
 * The wait ends when a phase has lasted this long. A pod without probes is ready for a moment before it
 * crashes, and a pod that has started before its database crashes once or twice.
 */
const lastingSeconds: Readonly<Record<Phase, number>> = {
  starting: Number.POSITIVE_INFINITY,
  ready: 2,
  withoutAddress: 15,
  failing: 20,
};
/** Even without a wait, a failed look is repeated until there were this many. */
const minLooks = 3;

/** Returns the last state, or null if the cluster has not answered. */
export async function awaitApplication({
  observe,
  waitSeconds,
  onStep,
  clock = { now: () => performance.now(), pause },
}: WaitOptions): Promise<ApplicationState | null> {
  const deadline = clock.now() + waitSeconds * 1000;
  const told = new Set<string>();
  const tell = (text: string): void => void (told.has(text) || (told.add(text) && onStep(text)));
  let since = { phase: 'starting' as Phase, at: 0 };
  for (let looks = 1; ; looks += 1, await clock.pause(1_000)) {
    const state = await observe().catch(messageOf);
    const isLate = clock.now() >= deadline;
    if (typeof state === 'string') {
      if (!isLate || looks < minLooks) continue;
      onStep(`The application’s state is unknown: ${state}`);
      return null;
    }
    const phase = phaseOf(state);
    if (phase !== since.phase) since = { phase, at: clock.now() };
    const isEmpty = phase === 'ready' && state.workloads.length === 0;
    if (isLate || isEmpty || isUndone(state) || clock.now() - since.at >= lastingSeconds[phase] * 1000)
      return state;
    tell(`Waiting up to ${waitSeconds} s for the application.`);
    for (const { name } of state.workloads.filter((one) => one.state === 'ready' && phase !== 'ready'))
      tell(`${name} is ready.`);
  }
}

function phaseOf({ release, isApplied, unapplied, workloads, addresses }: ApplicationState): Phase {
  const has = (state: string): boolean => workloads.some((one) => one.state === state);
  if (release?.outcome === 'stopped') return 'failing';
  if (has('starting') || (!isApplied && unapplied.length === 0)) return 'starting';
  if (has('failing') || !isApplied) return 'failing';
  return addresses.some(({ isPending }) => isPending) ? 'withoutAddress' : 'ready';
}
