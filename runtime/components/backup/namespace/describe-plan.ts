/** Describes the restore of a namespace for the operator, and finds what stands in its way. Pure. */

import { type PlanItem, planCopies } from '../../../cluster/backup/restore-plan.ts';
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { keyOf } from '../../../kubernetes/client/object-ref.ts';
import { restoreAnnotation } from '../../../kubernetes/controllers/volumes/restore-marks.ts';
import { writtenClaims } from '../../../kubernetes/controllers/writers/claim-use.ts';
import { resourceOf } from '../../manifests/objects/object-key.ts';
import type { Observed } from './observe.ts';
import { describeAccess } from './plan-access.ts';
import { type ClaimStep, classFor, volumeNameOf } from './plan-claims.ts';
import { changesPods, type ObjectStep, stageOf } from './plan-objects.ts';
import { lastingObjects, objectKey } from './saved-objects.ts';

export interface Steps {
  readonly objects: readonly ObjectStep[];
  readonly claims: readonly ClaimStep[];
}

const maxNames = 30;

export function nameOf({ kind, metadata }: ApiObject): string {
  return `${kind} ${metadata.name}`;
}

function listOf(objects: readonly ApiObject[]): string {
  const rest = objects.length > maxNames ? `, and ${objects.length - maxNames} more` : '';
  return `${objects.slice(0, maxNames).map(nameOf).join(', ')}${rest}`;
}

export function describeObjects(steps: Steps, observed: Observed): readonly PlanItem[] {
  const having = (wanted: ObjectStep['action']) =>
    steps.objects.filter(({ action }) => action === wanted).map(({ saved }) => saved);
  const groups = {
    'are created': having('create'),
    'differ, and are replaced': having('replace'),
    'are left to the site’s manifests': having('manifests'),
    'are left out, because the site’s manifests have dropped them': having('dropped'),
    'are left out, because they would run again': having('job'),
    'cannot be created until the site has their CRDs': having('create').filter(
      (one) => resourceOf(one, observed.served) === null,
    ),
    'are not in the backup, and stay': addedObjects(steps, observed),
  };
  return [
    ...Object.entries(groups)
      .filter(([, objects]) => objects.length > 0)
      .map(([fate, objects]): PlanItem => ({ topic: 'objects', text: `these ${fate}: ${listOf(objects)}` })),
    ...steps.objects.flatMap(describeAccess),
    ...steps.objects.flatMap(({ saved, taken }) =>
      taken.map(({ text }): PlanItem => ({ topic: 'note', text: lostAddress(saved, text) })),
    ),
    ...olderPrograms(steps),
  ];
}

export function lostAddress(service: ApiObject, address: string): string {
  return `${nameOf(service)} gets another address, because its ${address} is not available`;
}

/** Returns the present objects that neither the backup nor the manifests have. */
function addedObjects({ objects, claims }: Steps, { present, owned }: Observed): readonly ApiObject[] {
  const saved = new Set([...objects, ...claims].map((step) => objectKey(step.saved)));
  return lastingObjects([...present.values()]).filter(
    (one) => !saved.has(objectKey(one)) && !owned.has(objectKey(one)),
  );
}

/** A workload of the backup may be older than the files of a claim that is not restored with it. */
function olderPrograms({ objects, claims }: Steps): readonly PlanItem[] {
  const kept = claims.filter(({ action }) => action === 'keep').map(({ saved }) => keyOf(saved));
  return objects.filter(changesPods).flatMap(({ body }) =>
    writtenClaims(body)
      .filter((claim) => kept.includes(claim))
      .map(
        (claim): PlanItem => ({
          topic: 'release',
          text: `the backup’s ${nameOf(body)} would get the present files of ${claim}, which may be newer`,
          needs: '--allow-other-release',
        }),
      ),
  );
}

/** @param isChosen whether the operator has named the backup */
export function describeClaim(
  step: ClaimStep,
  { classes }: Observed,
  isChosen: boolean,
): readonly PlanItem[] {
  const key = keyOf(step.saved);
  if (!('source' in step)) {
    const fate = {
      hold: `is created, but its pods wait until you restore it, or remove its annotation ${restoreAnnotation}`,
      empty: 'starts empty',
      foreign: `waits for its volume ${volumeNameOf(step.saved)}, from which you must remove spec.claimRef`,
      keep: 'stays as it is',
    }[step.action];
    return [{ topic: 'no data', text: `${key} ${fate} (${step.reason.replace(/\.$/, '')})` }];
  }
  if (step.action === 'done' || step.action === 'await')
    return [
      { topic: 'claim', text: `${key} ${step.action === 'done' ? 'is' : 'is being'} restored already` },
    ];
  const wanted = step.saved.spec?.storageClassName ?? '';
  const losesClass = step.action === 'fill' && classFor(step.saved, classes) !== wanted;
  const text = `${key} gets the class local, because the site makes no volumes of "${wanted}"`;
  return [...planCopies([step.source], isChosen), ...(losesClass ? [{ topic: 'note', text } as const] : [])];
}

/** Returns a clause if a new workload would write to a claim beside one that has taken its place. */
export function findRival(steps: Steps, { present }: Observed): string | null {
  const saved = new Set(steps.objects.map((step) => objectKey(step.saved)));
  const others = lastingObjects([...present.values()]).filter(
    (one) => stageOf(one) === 2 && !saved.has(objectKey(one)),
  );
  for (const { body } of steps.objects.filter((step) => step.action === 'create' && changesPods(step)))
    for (const claim of writtenClaims(body)) {
      const rival = others.find((one) => writtenClaims(one).includes(claim));
      if (rival !== undefined)
        return `${nameOf(rival)} and the backup’s ${nameOf(body)} would both write to ${claim}: first delete ${nameOf(rival)}, or restore only the PVC with --claim.`;
    }
  return null;
}
