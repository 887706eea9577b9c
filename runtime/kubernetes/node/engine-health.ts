/**
 * Notices a dead container engine. It is patient, because the pods of a Node that is not ready are evicted.
 */
import { messageOf } from '../../base/message-of.ts';
import { repeat } from '../../base/repeat.ts';
import type { NodeContext } from './context.ts';
import type { CriClient } from './engine/cri-client.ts';
import { CriError } from './engine/cri-error.ts';

export interface EngineHealthOptions extends Pick<NodeContext, 'clock' | 'signal'> {
  readonly engine: Pick<CriClient, 'version'>;
  /** Called with the reason when the engine counts as dead, and with '' when it answers again. */
  readonly onChange: (problem: string) => void;
}

const usualMilliseconds = 10_000;
/** Short, so that a series of restarts does not look like one long outage. */
const retryMilliseconds = 500;
const limitMilliseconds = 60_000;
const absentMilliseconds = 40_000;
/** An engine that accepts calls but does not answer may just be busy. The kubelet waits equally long. */
const busyMilliseconds = 180_000;

/** Resolves when `signal` is aborted. */
export async function followEngineHealth({
  engine,
  onChange,
  clock,
  signal,
}: EngineHealthOptions): Promise<void> {
  let failingSinceMilliseconds: number | null = null;
  let isDead = false;
  const everyMilliseconds = () => (failingSinceMilliseconds === null ? usualMilliseconds : retryMilliseconds);
  await repeat({ clock, signal, everyMilliseconds }, async () => {
    const askedMilliseconds = clock.now();
    try {
      await engine.version({}, { limitMilliseconds });
      if (isDead) onChange('');
      [failingSinceMilliseconds, isDead] = [null, false];
    } catch (error) {
      failingSinceMilliseconds ??= askedMilliseconds;
      const isBusy = error instanceof CriError && error.code === 'deadlineExceeded';
      const isOverdue =
        clock.now() - failingSinceMilliseconds >= (isBusy ? busyMilliseconds : absentMilliseconds);
      if (isOverdue && !isDead && !signal.aborted)
        onChange(`the container engine does not answer (${messageOf(error)}). See: trivet logs containerd`);
      isDead ||= isOverdue;
    }
  });
}
