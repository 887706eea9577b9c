/**
 * Makes each Job of the manifests run once for each version. A run is named by the hashes of the Job's
 * manifest and of the version. The Job has this name as an annotation. The inventory records it too, because
 * a finished Job may be deleted. Pure.
 */

import { createHash } from 'node:crypto';
import type { ApiObject, ObjectLike } from '../../../kubernetes/api/objects/object-bytes.ts';
import { objectAt } from '../../../kubernetes/api/objects/read-path.ts';
import type { Pod } from '../../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import { stringifyJson } from '../../../kubernetes/api/schemas/json-text.ts';
import { annotationOf } from '../objects/annotations.ts';

const runAnnotation = 'trivet/run';
/**
 * With the value `false`, a Job runs again only if its manifest changes. With `if-spec-changes`, its labels
 * do not count, which have the version in most charts.
 */
export const repeatAnnotation = 'trivet/run-each-version';

export interface JobRuns {
  /** The version of the manifests. */
  readonly origin: string;
  /** The last run that was started, by the Job's key. */
  readonly started: ReadonlyMap<string, string>;
}

export interface JobStep {
  /** `wait`: an unchanged Job is still running for an earlier version, and is not interrupted. */
  readonly action: 'apply' | 'replace' | 'wait' | 'done';
  readonly run: string;
}

export function isJob({ apiVersion, kind }: ApiObject): boolean {
  return apiVersion === 'batch/v1' && kind === 'Job';
}

export function planJob(
  key: string,
  manifest: ApiObject,
  live: ApiObject | null,
  { origin, started }: JobRuns,
): JobStep {
  const { content, run } = nameRun(manifest, origin);
  const current = runOf(live);
  // A started Job is never applied again: if it were deleted at that moment, the apply would create it.
  if ((live === null ? started.get(key) : current)?.startsWith(run)) return { action: 'done', run };
  // An existing Job without the annotation counts as this version's run, if the API accepts the apply.
  if (current === '') return { action: 'apply', run };
  return { action: current.startsWith(content) && !isFinished(live) ? 'wait' : 'replace', run };
}

export function nameRun(
  manifest: ApiObject,
  origin: string,
): { readonly content: string; readonly run: string } {
  // The annotation is not part of the content, or adding it would cause the run that it must prevent.
  const { [repeatAnnotation]: repeats, ...annotations } = objectAt(manifest, 'metadata', 'annotations');
  if (repeats === 'if-spec-changes') {
    const run = hashOf(
      stringifyJson([manifest.metadata.namespace ?? '', manifest.metadata.name, manifest.spec]),
    );
    return { content: run, run };
  }
  const { annotations: _, ...metadata } = manifest.metadata;
  const content = hashOf(stringifyJson({ ...manifest, metadata: { ...metadata, annotations } }));
  const run = repeats === 'false' ? content : `${content}-${hashOf(origin)}`;
  return { content, run };
}

/** '' if the object has no run. */
export function runOf(object: ApiObject | null): string {
  return annotationOf(object, runAnnotation);
}

export function withRun(job: ApiObject, run: string): ApiObject {
  const annotations = { ...(job.metadata.annotations as object | undefined), [runAnnotation]: run };
  return { ...job, metadata: { ...job.metadata, annotations } };
}

export function isFinished(job: ApiObject | null): boolean {
  return job !== null && isJob(job) && endOf(job) !== null;
}

/** Null while the Job or Pod runs. */
export function endOf(task: ApiObject): { readonly hasFailed: boolean; readonly time: string } | null {
  // The conditions of both kinds have the same fields.
  const { status }: ObjectLike<Pod> = task;
  const condition = status?.conditions?.find(({ type, status }) =>
    isJob(task) ? ['Complete', 'Failed'].includes(type) && status === 'True' : type === 'Ready',
  );
  const state = (isJob(task) ? condition?.type : status?.phase) ?? '';
  if (!['Complete', 'Succeeded', 'Failed'].includes(state)) return null;
  return { hasFailed: state === 'Failed', time: condition?.lastTransitionTime ?? '' };
}

export function hashOf(text: string): string {
  return createHash('sha256').update(text).digest('hex').slice(0, 12);
}
