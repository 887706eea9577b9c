/**
 * Copies volumes as they are at one instant, without snapshots of the file system. A first pass runs beside
 * the pods. A second pass copies what has changed since, while the pods are frozen.
 */
import type { SavedVolume } from '../../../cluster/backup/manifest.ts';
import type { Pod } from '../../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import type { PodFreezer } from '../../../kubernetes/node/pods/pod-freezer.ts';
import { exitCodes, hasOnlyVanished, ResticError, summaryOf } from '../restic/output.ts';
import { rulesOf } from './pod-rules.ts';

export interface Copier {
  /** Runs `restic backup` with these further options. */
  readonly backUp: (options: readonly string[], tolerated?: number) => Promise<string>;
  /** Returns the running pods that have the volumes, and a text that changes when another one has run. */
  readonly observe: () => Promise<{ readonly pods: readonly Pod[]; readonly runs: string }>;
  readonly freezer: Pick<PodFreezer, 'whileFrozen'>;
  readonly freezeSeconds: number;
  readonly now: () => number;
}

export type Copy = Pick<SavedVolume, 'snapshot' | 'consistency' | 'frozenSeconds'> & {
  /** The sizes of all files, with their holes. */
  readonly apparentBytes: number;
};

/** A pass that took too long has still uploaded its data, so the next one is shorter. */
const maxFreezes = 2;
/**
 * restic finds changes by the times of files, which writes to mapped memory may leave unchanged. Volumes up
 * to this size are read again completely.
 */
const maxRereadBytes = 64 * 1024 * 1024;

export async function copyConsistently({ backUp, ...copier }: Copier): Promise<Copy> {
  let previous = null as ReturnType<typeof summaryOf> | null;
  const instant = await atOneInstant({
    ...copier,
    earlyPass: async () => {
      previous = summaryOf(await backUp([], exitCodes.unreadFiles));
    },
    lastPass: async (frozen, isLive) => {
      const rereads =
        frozen.some((pod) => rulesOf(pod).mode === 'reread') || (previous?.bytes ?? 0) <= maxRereadBytes;
      const options = previous === null ? [] : [rereads ? '--force' : `--parent=${previous.snapshot}`];
      const output = await backUp(options).catch((error: unknown) => {
        if (isLive && error instanceof ResticError && hasOnlyVanished(error)) return error.stdout;
        throw error;
      });
      previous = summaryOf(output);
    },
  });
  return { ...instant, snapshot: previous!.snapshot, apparentBytes: previous!.bytes };
}

export type Instant = Pick<SavedVolume, 'consistency' | 'frozenSeconds'>;

export interface Passes extends Omit<Copier, 'backUp'> {
  readonly earlyPass: () => Promise<void>;
  /** @param isLive whether a pod runs on, because it has asked not to be frozen */
  readonly lastPass: (frozen: readonly Pod[], isLive: boolean) => Promise<void>;
}

export async function atOneInstant(passes: Passes): Promise<Instant> {
  const { earlyPass, lastPass, observe, freezer, freezeSeconds, now } = passes;
  let frozenSeconds = 0;
  for (let attempt = 1; ; attempt += 1) {
    let seen = await observe();
    if (attempt === 1 && seen.pods.some(mustFreeze)) {
      await earlyPass();
      seen = await observe();
    }
    const frozen = seen.pods.filter(mustFreeze);
    const isLive = frozen.length < seen.pods.length;
    const pass = () => lastPass(frozen, isLive);
    const began = now();
    const { hasHeld } =
      frozen.length === 0
        ? await pass().then(() => ({ hasHeld: true }))
        : await freezer.whileFrozen(frozen, freezeSeconds, pass);
    if (frozen.length > 0) frozenSeconds += Math.min(freezeSeconds, (now() - began) / 1000);
    if (hasHeld && (await observe()).runs === seen.runs)
      return { frozenSeconds, consistency: isLive ? 'live' : frozen.length > 0 ? 'frozen' : 'idle' };
    if (attempt === maxFreezes) return { frozenSeconds, consistency: 'torn' };
  }
}

export function mustFreeze(pod: Pod): boolean {
  return rulesOf(pod).mode !== 'live';
}
