/**
 * Deletes an object at once, or only marks it as deleted if it has finalizers or a grace period.
 * (k8s.io/apiserver/pkg/registry/rest/delete.go)
 */
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import { ApiError, conflict, notFound } from '../../api/status.ts';
import type { Decision, Outcome, StoredObject } from '../storage/object-store.ts';
import type { RequestOptions, WriteDependencies } from './dependencies.ts';
import { normalized, type ServedKind, storageKeyOf } from './served-kind.ts';
import { finalizersOf } from './server-fields.ts';

export interface DeleteRequest extends RequestOptions {
  /** '' for cluster-scoped resources. */
  readonly namespace: string;
  readonly name: string;
  /** '' accepts any UID. */
  readonly uid: string;
  readonly resourceVersion: string;
  /** Null for the default of the kind. */
  readonly graceSeconds: number | null;
  /** How dependents are handled. Null: the object's finalizers decide, or else the default of the kind. */
  readonly propagation: 'Background' | 'Foreground' | 'Orphan' | null;
}

export interface Deletion {
  /**
   * False if the object is only marked as deleted, and still waits for its finalizers or its grace period.
   */
  readonly isGone: boolean;
  readonly object: Outcome['object'];
}

/** @throws ApiError */
export async function deleteObject(
  kind: ServedKind,
  request: DeleteRequest,
  dependencies: WriteDependencies,
): Promise<Deletion> {
  const place = storageKeyOf(kind, request.namespace, request.name);
  const decide = async (current: ApiObject): Promise<Decision> => {
    const decision = decideDeletion(kind, request, current, dependencies);
    await request.admission.validate(admissionOf(kind, request, current));
    return decision;
  };
  const outcome = request.dryRun
    ? await kind.objects.foresee(place, decide)
    : await kind.objects.change(place, decide);
  if (outcome === null) throw notFound(kind.resource, request.name);
  return { isGone: outcome.kind === 'deleted', object: outcome.object };
}

/** Deletes the listed objects one after the other. Skips those that another request has deleted already. */
export async function deleteListed(
  kind: ServedKind,
  items: readonly StoredObject[],
  options: Omit<DeleteRequest, 'namespace' | 'name'>,
  dependencies: WriteDependencies,
): Promise<void> {
  for (const { place } of items) {
    const at = place.lastIndexOf('/');
    const target = { namespace: place.slice(0, Math.max(0, at)), name: place.slice(at + 1) };
    await deleteObject(kind, { ...options, ...target }, dependencies).catch((error: unknown) => {
      if (!(error instanceof ApiError) || error.reason !== 'NotFound') throw error;
    });
  }
}

function admissionOf({ resource }: ServedKind, request: DeleteRequest, old: ApiObject) {
  const { namespace, name, dryRun, propagation, warn } = request;
  const about = { operation: 'DELETE', resource, subresource: '', namespace, name, old } as const;
  return {
    ...about,
    object: null,
    dryRun,
    warn,
    options: propagation === null ? {} : { propagationPolicy: propagation },
  };
}

function decideDeletion(
  kind: ServedKind,
  request: DeleteRequest,
  current: ApiObject,
  dependencies: WriteDependencies,
): Decision {
  checkPreconditions(kind, request, current);
  const { strategy } = kind;
  const finalizers = withPropagation(finalizersOf(current), propagationOf(kind, request, current));
  const grace = graceOf(kind, request, current);
  const waits = grace > 0 || strategy.isHeld?.(current) === true || finalizers.length > 0;
  if (!waits) return { kind: 'delete' };
  const mark = markOf(kind, current, grace, dependencies);
  const metadata = { ...current.metadata, ...mark, finalizers };
  const marked = { ...current, metadata };
  return { kind: 'store', object: normalized(kind, strategy.markDeleted, kind.normalize(marked)) };
}

/** A second deletion can shorten the grace period, but not extend it. */
function graceOf({ strategy }: ServedKind, { graceSeconds }: DeleteRequest, current: ApiObject): number {
  const wished = strategy.graceSeconds?.(current, graceSeconds) ?? 0;
  const { deletionTimestamp, deletionGracePeriodSeconds } = current.metadata;
  if (deletionTimestamp === undefined || deletionTimestamp === null) return wished;
  return Math.min(wished, Number(deletionGracePeriodSeconds ?? 0));
}

function markOf(
  { strategy }: ServedKind,
  { metadata }: ApiObject,
  grace: number,
  dependencies: WriteDependencies,
): object {
  const isMarked = metadata.deletionTimestamp !== undefined && metadata.deletionTimestamp !== null;
  if (isMarked && grace === Number(metadata.deletionGracePeriodSeconds ?? 0)) return {};
  const endMilliseconds = Date.parse(dependencies.now()) + grace * 1000;
  const generation = Number(metadata.generation ?? 0) + 1;
  return {
    deletionTimestamp: `${new Date(endMilliseconds).toISOString().slice(0, 19)}Z`,
    deletionGracePeriodSeconds: grace,
    ...(strategy.countsGenerations && !isMarked ? { generation } : {}),
  };
}

function propagationOf({ strategy }: ServedKind, { propagation }: DeleteRequest, current: ApiObject) {
  if (propagation !== null) return propagation;
  const finalizers = finalizersOf(current);
  if (finalizers.includes('orphan')) return 'Orphan';
  if (finalizers.includes('foregroundDeletion')) return 'Foreground';
  return strategy.orphansDependents === true ? 'Orphan' : 'Background';
}

/**
 * Sets the finalizer that tells the garbage collector to orphan the dependents, or to delete them first. The
 * collector removes this finalizer afterwards. 'Background' needs no finalizer.
 */
function withPropagation(
  finalizers: readonly string[],
  propagation: ReturnType<typeof propagationOf>,
): readonly string[] {
  const others = finalizers.filter((name) => name !== 'orphan' && name !== 'foregroundDeletion');
  if (propagation === 'Orphan') return [...others, 'orphan'];
  if (propagation === 'Foreground') return [...others, 'foregroundDeletion'];
  return others;
}

function checkPreconditions({ resource }: ServedKind, request: DeleteRequest, { metadata }: ApiObject): void {
  if (request.uid !== '' && request.uid !== metadata.uid) {
    const why = `the UID in the precondition (${request.uid}) does not match the UID in record (${metadata.uid}). The object might have been deleted and then recreated`;
    throw conflict(resource, request.name, why);
  }
  if (request.resourceVersion !== '' && request.resourceVersion !== metadata.resourceVersion) {
    const why = `the ResourceVersion in the precondition (${request.resourceVersion}) does not match the ResourceVersion in record (${metadata.resourceVersion}). The object might have been modified`;
    throw conflict(resource, request.name, why);
  }
}
