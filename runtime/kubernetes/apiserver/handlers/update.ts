/**
 * Replaces or patches an object. The new object is computed from the stored one, and computed again if
 * another write changes the stored object meanwhile. (k8s.io/apiserver/pkg/registry/rest/update.go)
 */

import { hasTemplateTimestamp } from '../../../base/previous-version.ts';
import { checkMetadata, checkMetadataUpdate } from '../../api/objects/metadata-rules.ts';
import type { ApiObject, ObjectMetadata } from '../../api/objects/object-bytes.ts';
import { isSameJson, type JsonObject, type JsonValue } from '../../api/schemas/protobuf/json-value.ts';
import { ApiError, conflict, type FieldError, invalid, notFound, outdated } from '../../api/status.ts';
import { warningsOfWrite } from '../differences/field-warnings.ts';
import { invalidValue } from '../kinds/field-errors.ts';
import type { Decision, StoredObject } from '../storage/object-store.ts';
import { accountUpdate, withoutNewTimes } from './account.ts';
import { allocated, type FreeClaims, withAllocation } from './allocate.ts';
import { asApiObject, checkBody } from './check-body.ts';
import { checkWeight } from './check-weight.ts';
import type { WriteDependencies, WriteOptions } from './dependencies.ts';
import { withoutStoredErrors } from './ratchet.ts';
import { normalized, type ServedKind, type Strategy, storageKeyOf } from './served-kind.ts';
import { finalizersOf, withServerFields } from './server-fields.ts';

export interface UpdateRequest extends WriteOptions {
  /** '' for cluster-scoped resources. */
  readonly namespace: string;
  readonly name: string;
  /** '', 'status', 'scale', or one of the kind's `parts`. */
  readonly subresource: string;
  /** Returns the stored object with the client's changes. Throws `ApiError` if they cannot be applied. */
  readonly change: (current: ApiObject) => JsonValue;
  /** Rewrites the error if a value in the changed object has the wrong type. Default: the error as it is. */
  readonly explain?: (error: ApiError) => ApiError;
}

/** @throws ApiError */
export async function updateObject(
  kind: ServedKind,
  request: UpdateRequest,
  dependencies: WriteDependencies,
): Promise<StoredObject> {
  const place = storageKeyOf(kind, request.namespace, request.name);
  let wanted: ApiObject | null = null;
  const write = (free: FreeClaims) => {
    const decide = async (current: ApiObject): Promise<Decision> => {
      const stored = kind.type !== null && hasTemplateTimestamp(current) ? kind.normalize(current) : current;
      const decided = await decideUpdate(kind, request, stored, dependencies, free);
      wanted = decided.wanted;
      return decided.decision;
    };
    return request.dryRun ? kind.objects.foresee(place, decide) : kind.objects.change(place, decide);
  };
  const outcome = await withAllocation(kind, request.name, write, () => wanted as unknown as ApiObject);
  if (outcome === null) throw notFound(kind.resource, request.name);
  return outcome.object;
}

/** All steps before the object is stored. The builder compares versions with them. */
export async function decideUpdate(
  kind: ServedKind,
  request: UpdateRequest,
  current: ApiObject,
  dependencies: WriteDependencies,
  free: FreeClaims,
): Promise<{ readonly decision: Decision; readonly wanted: ApiObject }> {
  const sent = asApiObject(request.change(current));
  checkBody(kind, sent, request);
  checkWeight(kind, sent, current);
  checkPreconditions(kind, request.name, sent, current);
  const inherited = read(kind, request, inherit(kind, request.subresource, sent, current));
  const filled = normalized(kind, kind.strategy.setDefaults, inherited);
  const accounted = request.isAccounted ? filled : account(kind, request, filled, current, dependencies);
  const asked = admissionOf(kind, request, current);
  const admitted = await request.admission.mutate({ ...asked, object: accounted });
  // The next steps compare the new object with the stored one. Defaults are filled in first, so that a field
  // that the client left out does not count as a change.
  const prepared = stamped(kind, request, prepare(kind, request, admitted, current), current, dependencies);
  const chosen = request.subresource === '' ? allocated(kind, prepared, dependencies, free) : prepared;
  const next = withoutNewTimes(raiseGeneration(kind, request, chosen, current), current);
  const errors = findNewErrors(kind, request, next, current);
  if (errors.length > 0) throw invalid(kind.resource, request.name, errors);
  if (request.subresource === '') {
    for (const sentence of kind.strategy.warn?.(next, current) ?? []) request.warn(sentence);
  }
  for (const sentence of warningsOfWrite(kind.type, { sent: inherited, next, old: current }))
    request.warn(sentence);
  await request.admission.validate({ ...asked, object: next, sent });
  const isLast = isOver(kind, next);
  return { decision: isLast ? { kind: 'delete' } : { kind: 'store', object: next }, wanted: prepared };
}

function read(kind: ServedKind, { explain }: UpdateRequest, sent: ApiObject): ApiObject {
  try {
    return kind.normalize(sent);
  } catch (error) {
    throw error instanceof ApiError && explain !== undefined ? explain(error) : error;
  }
}

/**
 * Whether the object is marked as deleted, and can be removed now. A finalizer, a grace period or `isHeld`
 * would prevent the removal.
 */
function isOver({ strategy }: ServedKind, object: ApiObject): boolean {
  const { deletionTimestamp, deletionGracePeriodSeconds } = object.metadata;
  if (deletionTimestamp === undefined || deletionTimestamp === null) return false;
  const isEnding = strategy.graceSeconds !== undefined && Number(deletionGracePeriodSeconds ?? 0) > 0;
  return finalizersOf(object).length === 0 && !isEnding && strategy.isHeld?.(object) !== true;
}

function admissionOf(
  { resource }: ServedKind,
  { subresource, namespace, name, dryRun, sent = {}, warn }: UpdateRequest,
  old: ApiObject,
) {
  const about = { operation: 'UPDATE', resource, subresource, namespace, name, old } as const;
  return { ...about, nameInPath: name, dryRun, warn, options: sent };
}

function prepare(
  kind: ServedKind,
  { subresource }: UpdateRequest,
  next: ApiObject,
  current: ApiObject,
): ApiObject {
  const { prepareUpdate, prepareStatusUpdate } = kind.strategy;
  if (kind.strategy.parts?.[subresource] !== undefined) return next;
  const change = subresource === 'status' ? prepareStatusUpdate : prepareUpdate;
  return normalized(kind, change && ((object) => change(object, current)), next);
}

function stamped(
  kind: ServedKind,
  { user, subresource }: UpdateRequest,
  next: ApiObject,
  current: ApiObject,
  dependencies: WriteDependencies,
): ApiObject {
  const { stamp } = kind.strategy;
  const writer = { user, subresource, now: dependencies.now() };
  return normalized(kind, stamp && ((open) => stamp(open, current, writer)), next);
}

function account(
  kind: ServedKind,
  { fieldManager, subresource }: UpdateRequest,
  next: ApiObject,
  current: ApiObject,
  dependencies: WriteDependencies,
): ApiObject {
  const accounting = { manager: fieldManager, subresource, time: dependencies.now() };
  return accountUpdate(kind, current, next, accounting);
}

/** If the client names a UID or a resource version, it must be that of the stored object. */
function checkPreconditions(kind: ServedKind, name: string, sent: ApiObject, current: ApiObject): void {
  const { resourceVersion = '', uid = '' } = sent.metadata as { resourceVersion?: string; uid?: string };
  if (uid !== '' && uid !== current.metadata.uid) {
    const why = `Precondition failed: UID in precondition: ${uid}, UID in object meta: ${current.metadata.uid}`;
    throw conflict(kind.resource, name, why);
  }
  const isUnconditional = resourceVersion === '' || resourceVersion === '0';
  if (isUnconditional && kind.strategy.needsVersion) {
    throw invalid(kind.resource, name, [
      invalidValue('metadata.resourceVersion', 0, 'must be specified for an update'),
    ]);
  }
  if (!isUnconditional && resourceVersion !== current.metadata.resourceVersion) {
    throw outdated(kind.resource, name);
  }
}

/** Restores the fields that this write cannot change. */
function inherit(kind: ServedKind, subresource: string, sent: ApiObject, current: ApiObject): ApiObject {
  const part = kind.strategy.parts?.[subresource];
  if (part !== undefined || subresource === 'status') {
    // A write of the status can also change labels and annotations. Kinds that forbid such changes restore
    // the old values in `prepareStatusUpdate`.
    const metadata =
      part === undefined || part.takesMetadata === true
        ? withServerFields(sent.metadata, current)
        : withManagedFieldsOf(sent, current);
    const kept = { ...current, metadata };
    return part === undefined ? withStatus(kept, sent.status) : { ...part.take(sent, kept), metadata };
  }
  const next = { ...sent, metadata: withServerFields(sent.metadata, current) };
  return kind.strategy.hasStatus ? withStatus(next, current.status) : next;
}

function withManagedFieldsOf(
  { metadata: { managedFields } }: ApiObject,
  { metadata }: ApiObject,
): ObjectMetadata {
  return { ...metadata, ...(managedFields === undefined ? {} : { managedFields }) };
}

function withStatus(object: ApiObject, status: unknown): ApiObject {
  const { status: _, ...others } = object;
  return (status === undefined ? others : { ...others, status }) as ApiObject;
}

function raiseGeneration(
  { strategy }: ServedKind,
  { subresource }: UpdateRequest,
  next: ApiObject,
  current: ApiObject,
): ApiObject {
  if (subresource === 'status' || !strategy.countsGenerations) return next;
  if (isSameJson(wantedOf(strategy, next), wantedOf(strategy, current))) return next;
  const generation = Number(current.metadata.generation ?? 0) + 1;
  return { ...next, metadata: { ...next.metadata, generation } };
}

/** Without a status subresource, the status is part of the desired state. */
function wantedOf({ hasStatus }: Strategy, { metadata: _, status, ...wanted }: ApiObject): JsonValue {
  return (hasStatus || status === undefined ? wanted : { ...wanted, status }) as JsonObject;
}

function findNewErrors(
  kind: ServedKind,
  request: UpdateRequest,
  next: ApiObject,
  current: ApiObject,
): readonly FieldError[] {
  const errors = checkAll(kind, request, next, current);
  if (errors.length === 0) return errors;
  // A rule for updates can forbid the request itself, such as a resize. Only the content excuses an error.
  const ofContent = new Set(kind.strategy.check?.(current).map(({ field }) => field));
  const stored = checkAll(kind, request, current, current).filter(
    ({ reason, field }) => reason !== 'FieldValueForbidden' || ofContent.has(field),
  );
  return withoutStoredErrors(errors, stored);
}

function checkAll(
  { resource, strategy }: ServedKind,
  { subresource }: UpdateRequest,
  next: ApiObject,
  current: ApiObject,
): readonly FieldError[] {
  const { name: rule, takesPlainFinalizers } = strategy;
  const rules = { isNamespaced: resource.namespaced, name: rule, takesPlainFinalizers };
  const ofMetadata = [
    ...checkMetadata(next.metadata, rules),
    ...checkMetadataUpdate(next.metadata, current.metadata),
  ];
  if (subresource === 'status')
    return [...ofMetadata, ...(strategy.checkStatusUpdate?.(next, current) ?? [])];
  const part = strategy.parts?.[subresource];
  if (part !== undefined) return [...ofMetadata, ...(part.check?.(next, current) ?? [])];
  return [...ofMetadata, ...(strategy.check?.(next) ?? []), ...(strategy.checkUpdate?.(next, current) ?? [])];
}
