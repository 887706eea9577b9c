/**
 * The ReplicaSets of a Deployment are its revisions, each with a different pod template. `kubectl rollout
 * history` and `undo` read these ReplicaSets and the annotations defined here.
 * (pkg/controller/deployment/util) Pure.
 */
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import type { Deployment, ReplicaSet } from '../../api/schemas/generated/types/api-apps-v1.ts';
import { referenceTo } from '../../client/machinery/ownership.ts';
import { isSameTemplate, templateHash, withLabel } from '../workloads/pod-template.ts';

export const hashLabel = 'pod-template-hash';
const prefix = 'deployment.kubernetes.io/';
export const annotationNames = {
  revision: `${prefix}revision`,
  /** The revision numbers that the ReplicaSet had before an undo gave it a new one. */
  history: `${prefix}revision-history`,
  /** `spec.replicas` of the Deployment when it last resized the ReplicaSet. */
  desired: `${prefix}desired-replicas`,
  /** The Deployment's `replicas` plus `maxSurge` at the time when it last resized the ReplicaSet. */
  max: `${prefix}max-replicas`,
} as const;

/** The annotations of a Deployment that its ReplicaSets do not get. */
const ownAnnotations: ReadonlySet<string> = new Set([
  ...Object.values(annotationNames),
  'kubectl.kubernetes.io/last-applied-configuration',
  'deprecated.deployment.rollback.to',
]);
const maxHistoryLength = 2_000;

type Annotations = Readonly<Record<string, string>>;

export interface Revisions {
  /** The ReplicaSet with the Deployment's current template; null if it does not exist yet. */
  readonly next: ReplicaSet | null;
  /** All other ReplicaSets of the Deployment. */
  readonly old: readonly ReplicaSet[];
}

/**
 * Separates the ReplicaSet with the Deployment's current template from the old ones. If several have this
 * template, the oldest is chosen, so that all controllers choose the same one.
 */
export function findRevisions(deployment: Deployment, sets: readonly ReplicaSet[]): Revisions {
  const template = deployment.spec?.template ?? {};
  const next =
    sets.toSorted(byCreation).find((set) => isSameTemplate(set.spec?.template ?? {}, template, hashLabel)) ??
    null;
  return { next, old: sets.filter((set) => set !== next) };
}

export function byCreation(a: ReplicaSet, b: ReplicaSet): number {
  const [first, second] = [a, b].map(
    ({ metadata }) => `${metadata?.creationTimestamp ?? ''} ${metadata?.name ?? ''}`,
  ) as [string, string];
  return first < second ? -1 : 1;
}

/**
 * Returns the revision of a ReplicaSet; 0 if it has none. The revision is a bigint, because `number` cannot
 * hold 64 bits exactly.
 */
function revisionOf({ metadata }: ReplicaSet): bigint {
  return readRevision(metadata?.annotations ?? {}) ?? 0n;
}

function readRevision(annotations: Annotations): bigint | null {
  const text = annotations[annotationNames.revision] ?? '';
  return /^\d{1,18}$|^[1-8]\d{18}$/.test(text) ? BigInt(text) : null;
}

export function annotatedNumber(annotations: Annotations, name: string): number | null {
  const text = annotations[name] ?? '';
  return /^\d{1,15}$/.test(text) ? Number(text) : null;
}

/**
 * Returns the annotations of the newest ReplicaSet: those of the Deployment, plus a revision number higher
 * than all old ones.
 */
export function newestAnnotations(
  deployment: Deployment,
  existing: Annotations,
  old: readonly ReplicaSet[],
): Annotations {
  const copied = Object.entries(deployment.metadata?.annotations ?? {}).filter(
    ([name]) => !ownAnnotations.has(name),
  );
  const [last = 0n] = old.map(revisionOf).toSorted((a, b) => (a < b ? 1 : -1));
  const revision = last + 1n;
  const before = readRevision(existing);
  const annotations = { ...existing, ...Object.fromEntries(copied) };
  if (before !== null && before >= revision) return annotations;
  const history = before === null ? {} : { [annotationNames.history]: withRevision(existing, before) };
  return { ...annotations, ...history, [annotationNames.revision]: String(revision) };
}

function withRevision(existing: Annotations, revision: bigint): string {
  const known = (existing[annotationNames.history] ?? '').split(',').filter((one) => one !== '');
  const all = [...known, String(revision)];
  while (all.join(',').length > maxHistoryLength) all.shift();
  return all.join(',');
}

/** Returns the ReplicaSet for the Deployment's current template, with 0 replicas. */
export function newReplicaSet(deployment: Deployment, annotations: Annotations): ReplicaSet {
  const { metadata, spec, status } = deployment;
  const template = spec?.template ?? {};
  const hash = templateHash(template, status?.collisionCount ?? 0);
  const selector = spec?.selector;
  return {
    kind: 'ReplicaSet',
    apiVersion: 'apps/v1',
    metadata: {
      name: `${metadata?.name}-${hash}`,
      namespace: metadata?.namespace,
      labels: { ...template.metadata?.labels, [hashLabel]: hash },
      annotations,
      ownerReferences: [referenceTo(deployment as unknown as ApiObject)],
    },
    spec: {
      replicas: 0,
      minReadySeconds: spec?.minReadySeconds,
      selector: { ...selector, matchLabels: { ...selector?.matchLabels, [hashLabel]: hash } },
      template: withLabel(template, hashLabel, hash),
    },
  };
}

/** Returns the ReplicaSets to delete: the oldest revisions above the limit, unless they still have pods. */
export function obsoleteRevisions(old: readonly ReplicaSet[], limit: number): readonly ReplicaSet[] {
  const kept = old.filter(({ metadata }) => metadata?.deletionTimestamp === undefined);
  return kept
    .toSorted((a, b) => Number(revisionOf(a) - revisionOf(b)) || byCreation(a, b))
    .slice(0, Math.max(0, kept.length - limit))
    .filter(
      ({ metadata, spec, status }) =>
        (spec?.replicas ?? 0) === 0 &&
        (status?.replicas ?? 0) === 0 &&
        Number(status?.observedGeneration ?? 0) >= Number(metadata?.generation ?? 0),
    );
}
