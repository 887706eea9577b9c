/**
 * Plans the deletion of a namespace. First all objects in it are deleted, then the status reports what
 * remains, and in the end the finalizer is removed. (pkg/controller/namespace/deletion) Pure.
 */
import type { ApiObject, ObjectLike } from '../../api/objects/object-bytes.ts';
import { isDeleted } from '../../api/objects/object-state.ts';
import type { Namespace, NamespaceCondition } from '../../api/schemas/generated/types/api-core-v1.ts';
import type { ResourceName } from '../../client/object-ref.ts';

/**
 * The objects of one resource in the namespace. A resource without objects has no entry, unless its objects
 * could not be listed.
 */
export interface Content {
  readonly of: ResourceName;
  /** The metadata of the first objects in the list. */
  readonly items: readonly ApiObject[];
  readonly count: number;
  /** Why listing or the last deletion failed; '' if nothing failed. */
  readonly failure: string;
}

export interface ObservedNamespace {
  /** null if it was deleted */
  readonly namespace: ObjectLike<Namespace> | null;
  /** Empty if the namespace is not being deleted. */
  readonly contents: readonly Content[];
  /** Group-versions of other API servers that do not answer now, as `GROUP/VERSION`. */
  readonly stale: readonly string[];
  /** As `metav1.Time`. */
  readonly now: string;
}

export type NamespaceAction =
  | { readonly kind: 'removeAll'; readonly of: ResourceName; readonly namespace: string }
  | { readonly kind: 'status'; readonly object: ApiObject }
  | { readonly kind: 'finalize'; readonly object: ApiObject };

export function planNamespaceDeletion(observed: ObservedNamespace): readonly NamespaceAction[] {
  const { namespace, contents, stale, now } = observed;
  if (namespace === null || !isDeleted(namespace)) return [];
  const { name = '' } = namespace.metadata;
  const removals = dueContents(observed)
    .filter(isToRemove)
    .map(({ of }): NamespaceAction => ({ kind: 'removeAll', of, namespace: name }));
  // Write no status yet. The status should report only the objects that remain after the first round of
  // deletions.
  if (isFirstAttempt(observed)) return removals;
  const status = withConditions(namespace, observed, now);
  const told: readonly NamespaceAction[] = status === null ? [] : [{ kind: 'status', object: status }];
  if (contents.length > 0 || stale.length > 0) return [...removals, ...told];
  // Writing the status changes the resource version. So the finalizer is removed in a later plan, after the
  // informer has shown that change.
  return status === null ? finalize(namespace) : told;
}

function isToRemove({ items }: Content): boolean {
  return items.some((item) => !isDeleted(item));
}

/** Pods go first, so that none runs on without its NetworkPolicies. */
function dueContents({ contents }: ObservedNamespace): readonly Content[] {
  const pods = contents.filter(({ of }) => of.group === '' && of.resource === 'pods');
  return pods.length === 0 ? contents : pods;
}

function isFirstAttempt(observed: ObservedNamespace): boolean {
  return dueContents(observed).some((content) => isToRemove(content) && content.failure === '');
}

function finalize(namespace: ObjectLike<Namespace>): readonly NamespaceAction[] {
  const finalizers = namespace.spec?.finalizers ?? [];
  if (!finalizers.includes('kubernetes')) return [];
  const spec = {
    ...namespace.spec,
    finalizers: finalizers.filter((one) => one !== 'kubernetes').sort(),
  };
  return [{ kind: 'finalize', object: { ...namespace, spec } }];
}

/** @returns null if the conditions and the phase are up to date */
function withConditions(
  namespace: ObjectLike<Namespace>,
  observed: ObservedNamespace,
  now: string,
): ApiObject | null {
  const before = namespace.status?.conditions ?? [];
  const wanted = conditionsOf(observed);
  const next = wanted.map((condition) => {
    const old = before.find(({ type }) => type === condition.type);
    const isSame = old?.status === condition.status;
    return { ...condition, lastTransitionTime: isSame ? (old?.lastTransitionTime ?? now) : now };
  });
  const isUnchanged = next.every((condition) => {
    const old = before.find(({ type }) => type === condition.type);
    return old?.status === condition.status && old?.message === condition.message;
  });
  const isTerminating = namespace.status?.phase === 'Terminating';
  if (isUnchanged && isTerminating) return null;
  const others = before.filter(({ type }) => !next.some((condition) => condition.type === type));
  const status = { ...namespace.status, phase: 'Terminating', conditions: [...others, ...next] };
  return { ...namespace, status };
}

type Words = readonly [reason: string, message: string];

/**
 * Two pairs of reason and message for each condition: the first for success, the second for a problem. The
 * details are appended to the second message.
 */
const words: Readonly<Record<string, readonly [well: Words, ill: Words]>> = {
  NamespaceDeletionDiscoveryFailure: [
    ['ResourcesDiscovered', 'All resources successfully discovered'],
    ['DiscoveryFailed', 'Discovery failed for some groups, '],
  ],
  NamespaceDeletionGroupVersionParsingFailure: [
    ['ParsedGroupVersions', 'All legacy kube types successfully parsed'],
    ['GroupVersionParsingFailed', ''],
  ],
  NamespaceDeletionContentFailure: [
    ['ContentDeleted', 'All content successfully deleted, may be waiting on finalization'],
    ['ContentDeletionFailed', 'Failed to delete all resource types, '],
  ],
  NamespaceContentRemaining: [
    ['ContentRemoved', 'All content successfully removed'],
    ['SomeResourcesRemain', 'Some resources are remaining: '],
  ],
  NamespaceFinalizersRemaining: [
    ['ContentHasNoFinalizers', 'All content-preserving finalizers finished'],
    ['SomeFinalizersRemain', 'Some content in the namespace has finalizers remaining: '],
  ],
};

const allServers = 'unable to retrieve the complete list of server APIs';

function conditionsOf({ contents, stale }: ObservedNamespace): readonly NamespaceCondition[] {
  const failures = contents.flatMap(({ failure }) => (failure === '' ? [] : [failure])).sort();
  const remaining = contents
    .filter(({ count }) => count > 0)
    .map(({ of, count }) => `${of.resource}.${of.group} has ${count} resource instances`);
  const silent = stale.map((name) => `${name}: stale GroupVersion discovery: ${name}`).sort();
  const details: Readonly<Record<string, string>> = {
    NamespaceDeletionDiscoveryFailure:
      silent.length === 0 ? '' : `${silent.length} failing: ${allServers}: ${silent.join(', ')}`,
    NamespaceDeletionContentFailure:
      failures.length === 0 ? '' : `${failures.length} remaining: ${failures.join(', ')}`,
    NamespaceContentRemaining: remaining.sort().join(', '),
    NamespaceFinalizersRemaining: finalizersOf(contents).join(', '),
  };
  return Object.entries(words).map(([type, [well, ill]]) => {
    const detail = details[type] ?? '';
    const [reason, message] = detail === '' ? well : ill;
    return { type, status: detail === '' ? 'False' : 'True', reason, message: `${message}${detail}` };
  });
}

/**
 * Counts, for each finalizer, the remaining objects that have it. The entries have the form
 * `NAME in N resource instances`.
 */
function finalizersOf(contents: readonly Content[]): string[] {
  const counts = new Map<string, number>();
  for (const { metadata } of contents.flatMap(({ items }) => items)) {
    for (const name of metadata.finalizers ?? []) counts.set(name, (counts.get(name) ?? 0) + 1);
  }
  return [...counts].map(([name, count]) => `${name} in ${count} resource instances`).sort();
}

const maxSeconds = 15;

/**
 * Returns the milliseconds until the next check; null if none is needed. The intervals grow, because most
 * remaining objects are deleted within seconds, but some take very long.
 */
export function nextLookMilliseconds(observed: ObservedNamespace, nowMilliseconds: number): number | null {
  const { namespace, contents, stale } = observed;
  if (namespace === null || !isDeleted(namespace)) return null;
  if (contents.length === 0 && stale.length === 0) return null;
  if (isFirstAttempt(observed)) return 0;
  const sinceSeconds = (nowMilliseconds - Date.parse(namespace.metadata.deletionTimestamp ?? '')) / 1000;
  return Math.min(Math.max(sinceSeconds / 4, 0.5), maxSeconds) * 1000;
}
