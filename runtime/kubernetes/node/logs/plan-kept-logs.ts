/** Decides which logs of deleted pods a node keeps within its budget. Pure. */
import { limitsFor } from './plan-rotation.ts';

export interface KeptPod {
  /** Grows with each deleted pod of the node, so the order does not depend on its clock. */
  readonly number: number;
  /** The disk space of its files. */
  readonly bytes: number;
  readonly namespace: string;
  readonly name: string;
}

export interface KeptBudget {
  readonly bytes: number;
  readonly pods: number;
}

export interface RunFile {
  readonly container: string;
  readonly restarts: number;
  /** The number of a rotated file; null for the run's last file. */
  readonly number: number | null;
  readonly bytes: number;
}

/** A last file below this size may have just begun, so the file before it is kept too. */
const shortBytes = 64 * 1024;
/** Further files of one pod are removed, so that many small containers cannot use up inodes. */
const maxFiles = 24;

/** Between 6 and 60 MiB. A file can reach twice its limit before it is rotated, and must still fit. */
export function budgetFor(diskBytes: number): KeptBudget {
  return { bytes: 6 * limitsFor(diskBytes).fileBytes, pods: 100 };
}

/** Chooses the last files of each container's last two runs. A pod gets at most half of the budget. */
export function chooseFiles<File extends RunFile>(
  files: readonly File[],
  budget: KeptBudget,
): readonly File[] {
  const newestFirst = (a: File, b: File): number =>
    b.restarts - a.restarts || (b.number ?? Number.MAX_VALUE) - (a.number ?? Number.MAX_VALUE);
  const written = files.filter(({ bytes, number }) => bytes > 0 || number === null).toSorted(newestFirst);
  const ranked = [...Map.groupBy(written, ({ container }) => container).values()].flatMap((all) =>
    [...Map.groupBy(all, ({ restarts }) => restarts).values()]
      .slice(0, 2)
      .flatMap((run) => run.slice(0, run[0]!.bytes < shortBytes ? 2 : 1))
      .map((file, rank) => ({ file, rank })),
  );
  let left = budget.bytes / 2;
  const chosen = ranked
    .sort((a, b) => a.rank - b.rank || a.file.bytes - b.file.bytes)
    .map(({ file }) => file)
    .filter(({ bytes }) => {
      if (bytes > left) return false;
      left -= bytes;
      return true;
    })
    .slice(0, maxFiles);
  return chosen.some(({ bytes }) => bytes > 0) ? chosen : [];
}

/**
 * Returns the pods whose logs must go. The namespace that uses most of the exceeded limit pays, and in it the
 * workload that uses most, with its oldest pod. So a CronJob or a tenant mostly pushes out its own logs.
 */
export function chooseSurplus<Pod extends KeptPod>(all: readonly Pod[], budget: KeptBudget): readonly Pod[] {
  const kept = all.toSorted((a, b) => a.number - b.number);
  const surplus: Pod[] = [];
  while (kept.length > budget.pods || bytesOf(kept) > budget.bytes) {
    const useOf = kept.length > budget.pods ? (pods: readonly Pod[]) => pods.length : bytesOf;
    const largest = (pods: readonly Pod[], keyOf: (pod: Pod) => string): readonly Pod[] =>
      [...Map.groupBy(pods, keyOf).values()].reduce((a, b) => (useOf(b) > useOf(a) ? b : a));
    const [oldest] = largest(
      largest(kept, ({ namespace }) => namespace),
      ({ name }) => workloadOfPod(name),
    );
    surplus.push(...kept.splice(kept.indexOf(oldest!), 1));
  }
  return surplus;
}

/**
 * Removes the endings that controllers give to the names of pods: an ordinal, or five random characters after
 * a template's hash or a CronJob's time. The pod's object is gone, and a file about it would cost a write.
 */
export function workloadOfPod(name: string): string {
  return name.replace(/(-[b-df-hj-np-tv-xz\d]{6,10})?-[b-df-hj-np-tv-xz\d]{5}$|-\d+$/, '');
}

function bytesOf(pods: readonly KeptPod[]): number {
  return pods.reduce((sum, { bytes }) => sum + bytes, 0);
}
