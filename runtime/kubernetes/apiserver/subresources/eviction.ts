/**
 * Serves `pods/eviction`: deletes a pod if the disruption budgets allow it.
 * (pkg/registry/core/pod/storage/eviction.go)
 */

import { type ApiObject, decodeFromStore } from '../../api/objects/object-bytes.ts';
import { isObject, type JsonValue } from '../../api/schemas/protobuf/json-value.ts';
import { ApiError, notFound } from '../../api/status.ts';
import { warningsOfFields } from '../differences/field-warnings.ts';
import { noAdmission } from '../handlers/admission.ts';
import { admitCreate } from '../handlers/admit.ts';
import { deleteObject } from '../handlers/delete.ts';
import { readDeleteOptionsOf } from '../handlers/delete-options.ts';
import { type ServedKind, storageKeyOf } from '../handlers/served-kind.ts';
import {
  answerWith,
  created,
  kindOf,
  readNamed,
  readObjectOf,
  type SpecialHandler,
  type SpecialRequest,
} from '../handlers/special.ts';
import { budgetsOf, evictPod, withEvictionCondition } from '../kinds/policy/eviction.ts';

const evictionKind = { group: 'policy', version: 'v1', kind: 'Eviction' };
const budgets = { group: 'policy', version: 'v1', resource: 'poddisruptionbudgets' };
const pods = { group: '', version: 'v1', resource: 'pods' };
/**
 * The eviction is counted in the budget's status. This fails if another client changes the budget meanwhile.
 * After this many failed attempts, the client gets an error and must try again.
 */
const maxTries = 10;

export const serveEviction: SpecialHandler = async (asked) => {
  const { info } = asked.request;
  const body = readObjectOf(asked, evictionKind);
  const admitted = await admitCreate(asked, body.object);
  const { object } = admitted;
  if ((object.metadata.name ?? info.name) !== info.name) {
    throw new ApiError('BadRequest', 'name in URL does not match name in Eviction object');
  }
  const sent = object.deleteOptions as JsonValue | undefined;
  const options = readDeleteOptionsOf(asked.request.query, isObject(sent) ? sent : {});
  const ignored = warningsOfFields('DeleteOptions', isObject(sent) ? sent : {}, 'deleteOptions.');
  await readNamed(kindOf(asked, pods), asked);
  await admitted.validate();
  const seen = await takeFromBudget(asked, options.dryRun);
  const version = options.dryRun ? seen : await writeEvictionReason(asked, seen);
  const { user } = asked.request;
  const resourceVersion = options.resourceVersion === '' ? (version ?? '') : options.resourceVersion;
  await deleteObject(
    kindOf(asked, pods),
    {
      // Admission has already accepted the eviction, so the deletion is not checked again.
      ...options,
      user,
      admission: noAdmission,
      warn: () => {},
      resourceVersion,
      namespace: info.namespace,
      name: info.name,
    },
    asked.service.dependencies,
  );
  return answerWith(asked, created, {
    code: 201,
    warnings: [...body.warnings, ...admitted.warnings, ...ignored],
  });
};

/**
 * Counts the eviction in the pod's budget.
 * @returns the resource version that the pod must still have when it is deleted; null if any version is
 * accepted
 * @throws ApiError if the pod does not exist, or if the eviction is refused
 */
async function takeFromBudget(asked: SpecialRequest, dryRun: boolean): Promise<string | null> {
  const { namespace } = asked.request.info;
  const [kind, ofBudgets] = [kindOf(asked, pods), kindOf(asked, budgets)];
  for (let tries = 1; ; tries += 1) {
    const pod = await readNamed(kind, asked);
    const matching = budgetsOf(pod, await listAll(ofBudgets, namespace));
    const decision = evictPod(pod, matching, asked.service.dependencies.now());
    if (decision instanceof ApiError) throw decision;
    const { budget, keepsVersion } = decision;
    if (budget === null || dryRun || (await storeBudget(ofBudgets, budget))) {
      return keepsVersion ? String(pod.metadata.resourceVersion) : null;
    }
    if (tries === maxTries)
      throw new ApiError('TooManyRequests', 'too many evictions at the same time: try again', {
        retryAfterSeconds: 1,
      });
  }
}

/**
 * Adds a condition to the pod's status. The condition says that the pod is being deleted because of an
 * eviction.
 * @returns the resource version that the pod must still have when it is deleted; null if any version is
 * accepted
 */
async function writeEvictionReason(asked: SpecialRequest, seen: string | null): Promise<string | null> {
  const { namespace, name } = asked.request.info;
  const kind = kindOf(asked, pods);
  const outcome = await kind.objects.change(storageKeyOf(kind, namespace, name), (pod) => {
    if (seen !== null && pod.metadata.resourceVersion !== seen) throw podChanged();
    const object = kind.normalize(withEvictionCondition(pod, asked.service.dependencies.now()));
    return { kind: 'store', object };
  });
  if (outcome === null) throw notFound(kind.resource, name);
  return seen === null ? null : String(outcome.object.revision);
}

/** The pod changed after its eviction was decided, so the client must ask again. */
function podChanged(): ApiError {
  return new ApiError('TooManyRequests', 'the pod changed while its eviction was being decided: try again', {
    retryAfterSeconds: 1,
  });
}

async function listAll(kind: ServedKind, namespace: string): Promise<readonly ApiObject[]> {
  const { items } = await kind.objects.list(`${namespace}/`, { kind: 'newest', limit: 0 });
  return items.map(({ bytes, revision }) => decodeFromStore(bytes, revision));
}

/** @returns false if the budget has changed meanwhile */
async function storeBudget(kind: ServedKind, budget: ApiObject): Promise<boolean> {
  const { namespace = '', name = '', resourceVersion } = budget.metadata;
  let isSame = true;
  await kind.objects.change(storageKeyOf(kind, namespace, name), (current) => {
    isSame = current.metadata.resourceVersion === resourceVersion;
    return { kind: 'store', object: isSame ? kind.normalize(budget) : current };
  });
  return isSame;
}
