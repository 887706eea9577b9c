/**
 * An inventory is a ConfigMap that records the objects applied from the image or from one source, and says
 * which objects could not be applied. It is the parent of an ApplySet (KEP-3659). The objects that the
 * controller has created carry the ApplySet's label, so `kubectl get all -A -l LABEL` shows them. Pure.
 */

import { createHash } from 'node:crypto';
import type { ApiObject, ObjectLike } from '../../../kubernetes/api/objects/object-bytes.ts';
import type { ConfigMap } from '../../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import { type ObjectRef, resources } from '../../../kubernetes/client/object-ref.ts';
import { stoppedAnnotation } from '../../../kubernetes/controllers/writers/pending-upgrades.ts';
import { parseKey } from '../objects/object-key.ts';

const prefix = 'applyset.kubernetes.io';

/** The namespace of the inventories, and of the Secrets that store manifests (`stored-list.ts`). */
export const namespace = 'kube-system';

/** The inventory of the objects from the image. */
export const imageInventory = 'trivet-manifests';

/** The inventory of the objects from `trivet fleet apply`. */
export const fleetInventory = 'trivet-fleet-manifests';

export function inventoryOf(sourceName: string): string {
  return `${imageInventory}-${sourceName}`;
}

export function inventoryRef(name: string): ObjectRef<ConfigMap> {
  return { ...resources.configMaps, namespace, name };
}

/** Derives the ApplySet's id from the inventory's name, as the KEP demands. */
export function setIdOf(name: string): string {
  const hash = createHash('sha256').update(`${name}.${namespace}.ConfigMap.`).digest('base64url');
  return `applyset-${hash}-v1`;
}

export interface Refusal {
  /** The object's key. */
  readonly what: string;
  readonly reason: string;
  /** Whether the API has accepted this hook, and its chart waits for the result. */
  readonly isWait?: boolean;
}

/** How far the cluster has come with a chart that has hooks (`../plan/plan-helm-releases.ts`). */
export interface HelmProgress {
  /** A hash of the version and of the chart's objects. */
  readonly run: string;
  readonly action: 'install' | 'upgrade';
  /** The number of finished steps. */
  readonly done: number;
  readonly total: number;
}

export interface InventoryContent {
  readonly origin: string;
  readonly runOrigin?: string | undefined;
  /** The keys of the objects that the controller is responsible for. */
  readonly keys: readonly string[];
  /** The last run that was started of each Job, by its key. */
  readonly runs: ReadonlyMap<string, string>;
  readonly helmReleases: ReadonlyMap<string, HelmProgress>;
  /** The workloads that get no pod until their new template is applied (`stopped-writers.ts`). */
  readonly stopped?: ReadonlySet<string>;
  /** The number of objects in the manifests. */
  readonly count: number;
  /** Null while the objects are being applied. */
  readonly problems: readonly Refusal[] | null;
}

export function makeInventory(name: string, content: InventoryContent): ApiObject {
  const { origin, runOrigin, count, problems } = content;
  const keys = content.keys.toSorted();
  const runs = keys.filter((key) => content.runs.has(key)).map((key) => `${key}=${content.runs.get(key)}`);
  const helmReleases = [...content.helmReleases].map(
    ([helmRelease, { run, action, done, total }]) => `${helmRelease} ${run} ${action} ${done}/${total}`,
  );
  const names = keys.map(parseKey);
  const kinds = names.map(({ kind, group }) => (group === '' ? kind : `${kind}.${group}`));
  const others = names.map((one) => one.namespace).filter((one) => one !== '' && one !== namespace);
  return {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: {
      name,
      namespace,
      labels: { [`${prefix}/id`]: setIdOf(name) },
      annotations: {
        [`${prefix}/tooling`]: 'trivet/v1',
        [`${prefix}/contains-group-kinds`]: listOf(kinds),
        [`${prefix}/additional-namespaces`]: listOf(others),
        ...(content.stopped?.size && { [stoppedAnnotation]: [...content.stopped].sort().join('\n') }),
      },
    },
    data: {
      origin,
      ...(runOrigin && { runOrigin }),
      objects: keys.join('\n'),
      status: statusOf(count, problems),
      ...(runs.length > 0 && { jobs: runs.join('\n') }),
      ...(helmReleases.length > 0 && { releases: helmReleases.join('\n') }),
    },
  };
}

function statusOf(count: number, problems: readonly Refusal[] | null): string {
  if (problems === null) return 'The objects are being applied.';
  if (problems.length === 0) return `All ${count} objects are applied.`;
  const lines = problems.map(({ what, reason }) => `${what}: ${reason}`);
  return [`Not everything is applied. The manifests have ${count} objects. Problems:`, ...lines].join('\n');
}

function listOf(words: readonly string[]): string {
  return [...new Set(words)].sort().join(',');
}

/** Null if there is none yet. */
type Inventory = ObjectLike<ConfigMap> | null;

export function keysIn(inventory: Inventory): readonly string[] {
  return (inventory?.data?.objects ?? '').split('\n').filter((key) => key !== '');
}

export function runsIn(inventory: Inventory): InventoryContent['runs'] {
  const lines = (inventory?.data?.jobs ?? '').matchAll(/^(.+)=(.+)$/gm);
  return new Map([...lines].map(([, key = '', run = '']) => [key, run]));
}

export function helmReleasesIn(inventory: Inventory): InventoryContent['helmReleases'] {
  const lines = (inventory?.data?.releases ?? '').matchAll(/^(\S+) (\w+) (\w+) (\d+)\/(\d+)$/gm);
  return new Map(
    [...lines].map(([, name = '', run = '', action, done, total]) => [
      name,
      { run, action: action === 'install' ? action : 'upgrade', done: Number(done), total: Number(total) },
    ]),
  );
}

/** Returns a line for each object that is not applied. */
export function problemsIn(inventory: Inventory): readonly string[] {
  return (inventory?.data?.status ?? '').split('\n').slice(1);
}

export function isAllApplied(inventory: Inventory): boolean {
  return (inventory?.data?.status ?? '').startsWith('All ');
}
