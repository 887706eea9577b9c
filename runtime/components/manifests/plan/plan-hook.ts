/** Decides the next action for the hook whose turn it is. Pure. */

import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { isDeleted } from '../../../kubernetes/api/objects/object-state.ts';
import { objectAt } from '../../../kubernetes/api/objects/read-path.ts';
import { stringifyJson } from '../../../kubernetes/api/schemas/json-text.ts';
import { deletePoliciesOf } from '../objects/annotations.ts';
import { endOf, hashOf, isJob, runOf, withRun } from './job-runs.ts';
import { isCreatedOnce, keptFieldsOf } from './kept-fields.ts';
import type { HookStep } from './plan-helm-releases.ts';
import { holdsData, isPartOf, withLabel } from './plan-manifests.ts';

export type HookAction =
  | { readonly kind: 'apply'; readonly body: ApiObject }
  | { readonly kind: 'remove'; readonly propagation: 'Foreground' | 'Background' }
  | { readonly kind: 'wait'; readonly reason: string }
  | { readonly kind: 'done' };

export interface HookFacts {
  readonly live: ApiObject | null;
  readonly setId: string;
  /** The run of the Helm release. */
  readonly run: string;
  readonly nowMilliseconds: number;
}

/** A failed hook runs again, because a power cut can make it fail at a site where nobody could restart it. */
const retryMinutes = 10;
const done: HookAction = { kind: 'done' };
const remove: HookAction = { kind: 'remove', propagation: 'Background' };
const wait = (reason: string): HookAction => ({ kind: 'wait', reason });

export function planHook({ kind, event, hook: { manifest } }: HookStep, facts: HookFacts): HookAction {
  const { live, setId } = facts;
  const isOwn = live === null || isPartOf(live, setId);
  if (kind === 'delete') return live === null || !isOwn || isDeleted(live) ? done : remove;
  const content = contentOf(manifest);
  const run = `${content}-${facts.run}-${event}`;
  const body = withRun(withoutExpiry(manifest), run);
  const apply: HookAction = { kind: 'apply', body: isOwn ? withLabel(body, setId) : body };
  if (live === null) return apply;
  if (isDeleted(live)) return wait('The old object is still being deleted.');
  if (runOf(live) === run) return isTask(live) ? awaitEnd(live, facts.nowMilliseconds) : done;
  if (!isTask(live) && keptFieldsOf(manifest).length > 0) return isCreatedOnce(manifest) ? done : apply;
  if (!isTask(live))
    return isOwn && !holdsData(live) && deletePoliciesOf(manifest).includes('before-hook-creation')
      ? remove
      : apply;
  if (!isOwn) return wait('Somebody else has created an object with its name: delete that object.');
  if (endOf(live) !== null) return remove;
  // A changed hook may be the repair of one that hangs. The old pods end first, so runs never overlap.
  return runOf(live).startsWith(content)
    ? wait('It still runs for an earlier version.')
    : { kind: 'remove', propagation: 'Foreground' };
}

/** Returns the hash with which the run of a hook begins. */
export function contentOf(hook: ApiObject): string {
  return hashOf(stringifyJson(hook));
}

export function isTask(object: ApiObject): boolean {
  return isJob(object) || (object.apiVersion === 'v1' && object.kind === 'Pod');
}

/** A Job that deletes itself could be gone before its result is read. */
export function withoutExpiry(manifest: ApiObject): ApiObject {
  if (!isJob(manifest)) return manifest;
  const { ttlSecondsAfterFinished: _, ...spec } = objectAt(manifest, 'spec');
  return { ...manifest, spec };
}

function awaitEnd(task: ApiObject, nowMilliseconds: number): HookAction {
  const end = endOf(task);
  if (end === null) return wait('It has not finished yet.');
  if (!end.hasFailed) return done;
  const since = Date.parse(end.time || String(task.metadata.creationTimestamp));
  // The clock may have been set back.
  return Math.abs(nowMilliseconds - since) >= retryMinutes * 60_000
    ? remove
    : wait(
        `It has failed: read its log. It runs again after ${retryMinutes} minutes, or when you delete it.`,
      );
}
