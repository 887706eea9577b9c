/** Decides what the restore of a namespace does with each object, except for claims. Pure. */

import { isDeepStrictEqual } from 'node:util';
import type { ApiObject, ObjectLike } from '../../../kubernetes/api/objects/object-bytes.ts';
import type { DeploymentSpec } from '../../../kubernetes/api/schemas/generated/types/api-apps-v1.ts';
import type { CronJobSpec } from '../../../kubernetes/api/schemas/generated/types/api-batch-v1.ts';
import type { Secret } from '../../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import { partOfLabel } from '../../manifest-labels.ts';
import { compareKinds } from '../../manifests/plan/apply-order.ts';
import { isCreatedOnce } from '../../manifests/plan/kept-fields.ts';
import { isAboutAccess, widensNothing, withPresentAccess } from './plan-access.ts';
import { kindOf, lastingObjects, objectKey, plainObject } from './saved-objects.ts';
import { type Address, addressesOf, withoutAddresses } from './service-addresses.ts';

export interface ObservedObjects {
  /** The present objects of the namespace, and the Namespace itself, by `objectKey`. */
  readonly present: ReadonlyMap<string, ApiObject>;
  /** The Services of all namespaces. */
  readonly services: readonly ApiObject[];
  /** The keys of all objects that the site's manifests own. */
  readonly owned: ReadonlySet<string>;
  /** The values of `partOfLabel` for the site's lists of manifests. */
  readonly lists: ReadonlySet<string>;
}

export interface ObjectStep {
  /**
   * `keep`: it stays as it is. `manifests`: they apply it. `dropped`: they have removed it since the backup.
   * `job`: a Job would run again. `withheld`: it would undo a decision about access.
   */
  readonly action: 'create' | 'replace' | 'keep' | 'manifests' | 'dropped' | 'job' | 'withheld';
  readonly saved: ApiObject;
  readonly present: ApiObject | null;
  /** The object to write. */
  readonly body: ApiObject;
  /** The addresses of a Service that another one has by now. */
  readonly taken: readonly Address[];
}

export interface AccessChoice {
  /** Whether the operator wants the backup's access in place of the present one. */
  readonly isRestored: boolean;
  /** The keys that an interrupted run was going to create. Their absence is no decision. */
  readonly begun: readonly string[];
}

const workloadKinds = [
  'Pod',
  'ReplicationController',
  'ReplicaSet.apps',
  'Deployment.apps',
  'StatefulSet.apps',
  'DaemonSet.apps',
  'CronJob.batch',
];

/** Returns the steps in their order. @param mayReplace false keeps the objects that differ */
export function planObjects(
  saved: readonly ApiObject[],
  observed: ObservedObjects,
  mayReplace: boolean,
  access: AccessChoice = { isRestored: false, begun: [] },
): readonly ObjectStep[] {
  const present = [...observed.present.values()];
  const isWithheld = ({ action, saved }: ObjectStep): boolean => {
    if (access.isRestored || !isAboutAccess(saved)) return false;
    if (action !== 'create') return action === 'replace';
    return !access.begun.includes(objectKey(saved)) && !widensNothing(saved, present);
  };
  return lastingObjects(saved)
    .filter((object) => kindOf(object) !== 'PersistentVolumeClaim')
    .map((object) => planObject(object, observed, access))
    .map((step): ObjectStep => (isWithheld(step) ? { ...step, action: 'withheld' } : step))
    .map(
      (step): ObjectStep => (step.action === 'replace' && !mayReplace ? { ...step, action: 'keep' } : step),
    )
    .sort((a, b) => stageOf(a.saved) - stageOf(b.saved) || compareKinds(a.saved.kind, b.saved.kind));
}

/**
 * 0: what must exist before any pod. 1: Services, and custom objects, whose operators may start pods.
 * 2: workloads. 3: quotas, which refuse every new object until their controller has counted.
 */
export function stageOf(object: ApiObject): number {
  const kind = kindOf(object);
  if (kind === 'ResourceQuota') return 3;
  if (workloadKinds.includes(kind)) return 2;
  if (kind === 'Service') return 1;
  return /^\w+(\.(\w+|networking\.k8s\.io|rbac\.authorization\.k8s\.io))?$/.test(kind) ? 0 : 1;
}

function planObject(saved: ApiObject, observed: ObservedObjects, access: AccessChoice): ObjectStep {
  const key = objectKey(saved);
  const kind = kindOf(saved);
  const present = observed.present.get(key) ?? null;
  const isOwned = observed.owned.has(key);
  const plain = isOwned ? plainObject(saved) : withoutList(plainObject(saved));
  const step = { saved, present, body: plain, taken: [] };
  // A site's own values, such as a generated password, belong to the data. The manifests correct the rest.
  const hasSiteValues = kind === 'Secret' || kind === 'Namespace' || isCreatedOnce(saved);
  if (!hasSiteValues && isOwned) return { ...step, action: 'manifests' };
  if (!hasSiteValues && observed.lists.has(saved.metadata.labels?.[partOfLabel] ?? ''))
    return { ...step, action: 'dropped' };
  if (kind === 'Job.batch') return { ...step, action: present ? 'keep' : 'job' };
  const taken = kind === 'Service' ? takenAddresses(plain, present, observed.services) : [];
  if (present === null) return { ...step, action: 'create', body: withFreeAddresses(plain, taken), taken };
  if (kind === 'Pod' || (kind === 'Namespace' && isOwned)) return { ...step, action: 'keep' };
  const body =
    kind === 'Secret' && isOwned
      ? { ...plainObject(present), data: { ...dataOf(present), ...dataOf(plain) } }
      : kind === 'Namespace' && !access.isRestored
        ? plainObject(withPresentAccess(plain, present))
        : plain;
  if (isDeepStrictEqual(comparable(body), comparable(present))) return { ...step, action: 'keep' };
  // The cluster IP of a Service cannot change.
  const fixed = addressesOf(body).filter(({ field }) => kind === 'Service' && !field.includes('ports['));
  return { ...step, action: 'replace', body: withFreeAddresses(body, [...taken, ...fixed]), taken };
}

/** With the label, a later list of the same name would take the object for its own. */
function withoutList(object: ApiObject): ApiObject {
  const { [partOfLabel]: _, ...labels } = object.metadata.labels ?? {};
  return plainObject({ ...object, metadata: { ...object.metadata, labels } });
}

function comparable(object: ApiObject): unknown {
  const plain = withoutList(plainObject(object));
  const compared = kindOf(object) === 'Service' ? withoutAddresses(plain, addressesOf(plain)) : plain;
  return isEmptySecret(compared) ? { ...compared, data: {} } : compared;
}

function dataOf({ data }: ObjectLike<Secret>) {
  return data;
}

function isEmptySecret(object: ApiObject): boolean {
  return kindOf(object) === 'Secret' && object.data === undefined;
}

function takenAddresses(
  service: ApiObject,
  present: ApiObject | null,
  services: readonly ApiObject[],
): readonly Address[] {
  const others = services.filter(({ metadata }) => metadata.uid !== present?.metadata.uid);
  const used = new Set(others.flatMap(addressesOf).map(({ text }) => text));
  return addressesOf(service).filter(({ text }) => used.has(text));
}

function withFreeAddresses(object: ApiObject, taken: readonly Address[]): ApiObject {
  return taken.length === 0 ? object : withoutAddresses(object, taken);
}

/** Whether the step gives a workload other pods than it has now. */
export function changesPods({ action, body, present }: ObjectStep): boolean {
  if (stageOf(body) !== 2 || (action !== 'create' && action !== 'replace')) return false;
  const podsOf = ({ spec }: ObjectLike<{ spec: Partial<DeploymentSpec & CronJobSpec> }>) => [
    spec?.template ?? {},
    spec?.jobTemplate ?? {},
  ];
  return present === null || !isDeepStrictEqual(podsOf(body), podsOf(present));
}
