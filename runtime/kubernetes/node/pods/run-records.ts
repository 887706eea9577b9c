/**
 * Keeps the last run of each container in the pod's directory, because a power cut or a repair can take it
 * from the engine. Without the record, a finished container would run again, and a restarting one would lose
 * its image and its count of restarts.
 */

import path from 'node:path';
import * as z from 'zod';
import { RecordFile } from '../../../base/files/record-file.ts';
import { defineRecord } from '../../../base/records/record.ts';
import type { Pod } from '../../api/schemas/generated/types/api-core-v1.ts';
import { allContainersOf, lastRun, type ObservedContainer } from '../plan/observed.ts';
import { isFinal } from '../plan/phase.ts';
import { type PodDirectories, podPathsOf } from './paths.ts';

const schema = z.array(
  z.object({
    id: z.string(),
    name: z.string(),
    sandboxId: z.string(),
    restarts: z.number(),
    state: z.enum(['created', 'running', 'exited']),
    exitCode: z.number(),
    reason: z.string(),
    startedMs: z.number(),
    finishedMs: z.number(),
    image: z.string(),
    imageId: z.string(),
    wantedImage: z.string(),
  }),
);
type Runs = z.infer<typeof schema>;

export const runsRecord = defineRecord({
  title: 'the last runs of a pod’s containers',
  place: { file: 'pods/UID/runs.json' },
  version: 1,
  schema: schema,
  empty: null,
  whenDamaged: 'useEmpty',
});

const lostEnd = { state: 'exited', exitCode: 137, reason: 'ContainerStatusUnknown' } as const;

export class RunRecords {
  readonly #directories: PodDirectories;
  /** By the pod's UID. */
  readonly #files = new Map<string, RecordFile<Runs>>();

  constructor(directories: PodDirectories) {
    this.#directories = directories;
  }

  /** Returns the engine's containers together with the runs that it has lost, and records the result. */
  async complete(pod: Pod, found: readonly ObservedContainer[]): Promise<readonly ObservedContainer[]> {
    const { uid = '', deletionTimestamp } = pod.metadata ?? {};
    const file =
      this.#files.get(uid) ??
      new RecordFile(path.join(podPathsOf(this.#directories, pod).directory, 'runs.json'), runsRecord);
    this.#files.set(uid, file);
    const recorded = file.value ?? [];
    const known = found.map((run) => withRecordedEnd(run, recorded));
    // The API has the result of a finished pod, whose containers are removed on purpose.
    if (isFinal(pod.status?.phase)) return known;
    const all = [...known, ...lostRuns(found, recorded)];
    const last = allContainersOf(pod).flatMap(({ name }) => lastRun(all, name) ?? []);
    if (last.length === 0 || deletionTimestamp !== undefined) return all;
    // A full disk must not stop the work for the pod. The next observation tries again.
    const written = file.write(schema.parse(last)).catch(() => {});
    if (pod.spec?.restartPolicy !== 'Always' || pod.spec.containers.some((one) => one.restartPolicy))
      await written;
    return all;
  }

  forget(uid: string): void {
    this.#files.delete(uid);
  }
}

/** containerd reports an unknown end if the container's status file is damaged or outdated. */
function withRecordedEnd(run: ObservedContainer, recorded: Runs): ObservedContainer {
  if (run.state !== 'created' && !run.reason.endsWith('Unknown')) return run;
  return { ...run, ...recorded.find(({ id, state }) => id === run.id && state === 'exited') };
}

function lostRuns(found: readonly ObservedContainer[], recorded: Runs): readonly ObservedContainer[] {
  return recorded
    .filter(({ name, restarts }) => restarts > (lastRun(found, name)?.restarts ?? -1))
    .map((run) => ({
      ...run,
      ...(run.state === 'running' ? lostEnd : {}),
      message: '',
      shortRuns: 0,
      ranMilliseconds: 0,
      endedForMilliseconds: 0,
    }));
}
