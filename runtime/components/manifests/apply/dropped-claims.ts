/**
 * Labels the claims that a release or an undo leaves without a use, so that the status can name them. The
 * label outlasts later releases, and removing it ends the notice.
 */

import { type Problem, problemOf } from '../../../base/problems/problem.ts';
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { isDeleted } from '../../../kubernetes/api/objects/object-state.ts';
import type { ApiClient } from '../../../kubernetes/client/api-client.ts';
import { keyOf, refIn, resources } from '../../../kubernetes/client/object-ref.ts';
import { usedClaims } from '../../../kubernetes/controllers/writers/claim-use.ts';
import { hasEnded } from '../../problems/application-problems.ts';
import { pruneAnnotation } from '../plan/plan-manifests.ts';
import { claimsIn } from '../prepare/listed-claims.ts';
import { readRules } from '../trial/read-rules.ts';

const droppedLabel = 'trivet/dropped';
const allClaims = { ...resources.persistentVolumeClaims, namespace: '' };
/** Further namespaces, and further claims of one namespace, are named when the first ones are settled. */
const maxNamed = 5;

/** It may be repeated. Rejects with `ApiError`. */
export async function labelDroppedClaims(
  client: ApiClient,
  before: readonly ApiObject[],
  after: readonly ApiObject[],
): Promise<void> {
  const [had, has] = [claimsIn(before), claimsIn(after)];
  const { ignore } = readRules(after).rules;
  for (const claim of (await client.list(allClaims)).items) {
    const key = keyOf(claim);
    const isLabelled = claim.metadata.labels?.[droppedLabel] !== undefined;
    const isDecided = ignore.includes(`PersistentVolumeClaim ${key}`);
    const mustChange = has(key) || isDecided ? isLabelled : had(key) && !isLabelled;
    if (!mustChange) continue;
    const body = { metadata: { labels: { [droppedLabel]: isLabelled ? null : 'true' } } };
    await client.patch(refIn(allClaims, claim.metadata), { kind: 'merge', body });
  }
}

/** Returns one notice for each namespace. */
export async function readDroppedClaims(client: ApiClient): Promise<readonly Problem[]> {
  const { items } = await client.list({ ...allClaims, labelSelector: droppedLabel });
  const staying = items.filter(
    (claim) =>
      claim.spec?.volumeName && !isDeleted(claim) && claim.metadata.annotations?.[pruneAnnotation] !== 'true',
  );
  const problems: Problem[] = [];
  for (const [namespace, claims] of Map.groupBy(staying, ({ metadata }) => metadata.namespace ?? '')) {
    if (problems.length === maxNamed) break;
    const pods = (await client.list({ ...resources.pods, namespace })).items.filter((pod) => !hasEnded(pod));
    const used = new Set(pods.flatMap((pod) => usedClaims({ ...pod, kind: 'Pod' })));
    const names = claims.flatMap((claim) => (used.has(keyOf(claim)) ? [] : (claim.metadata.name ?? '')));
    if (names.length > 0) problems.push(noticeOf(namespace, names));
  }
  return problems;
}

function noticeOf(namespace: string, all: readonly string[]): Problem {
  const names = all.slice(0, maxNamed);
  const more = all.length > names.length ? ` and ${all.length - names.length} more` : '';
  const listed = names.map((name) => `${namespace}/${name}`).join(', ') + more;
  const kubectl = (verb: string): string => `kubectl -n ${namespace} ${verb} pvc ${names.join(' ')}`;
  return problemOf('ClaimDropped', `Namespace ${namespace}`, {
    namespace,
    title: `The release no longer uses the PVC${all.length > 1 ? 's' : ''} ${listed}, whose data stays.`,
    advice: `To keep the data and end this notice, run "${kubectl('label')} ${droppedLabel}-". To give it up, run "${kubectl('delete')}".`,
  });
}
