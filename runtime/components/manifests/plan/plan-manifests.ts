/**
 * Decides which objects are applied, and which are deleted because the manifests no longer have them. Pure.
 */

import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { isDeleted } from '../../../kubernetes/api/objects/object-state.ts';
import { textEntriesAt } from '../../../kubernetes/api/objects/read-path.ts';
import type { ObjectRef } from '../../../kubernetes/client/object-ref.ts';
import { controllerAnnotations, mayRestrict } from '../../ingress/routes/protections.ts';
import { partOfLabel } from '../../manifest-labels.ts';
import type { Refusal } from '../apply/inventory.ts';
import { annotationOf } from '../objects/annotations.ts';
import { parseKey } from '../objects/object-key.ts';
import { compareKinds } from './apply-order.ts';
import { fitManifest } from './fit-manifest.ts';
import { isJob, type JobRuns, type JobStep, planJob, withRun } from './job-runs.ts';
import { isCreatedOnce } from './kept-fields.ts';

/** With the value `true`, this annotation allows the deletion of an object of `protectedKinds`. */
export const pruneAnnotation = 'trivet/prune';

/** An object that the manifests contain. */
export interface WantedObject {
  readonly key: string;
  readonly manifest: ApiObject;
  /** Null if the API does not serve this kind. */
  readonly place: ObjectRef | null;
  /** The object in the API; null if there is none. */
  readonly live: ApiObject | null;
  /** The resource version that the last apply has returned; null if this node has not applied the object. */
  readonly appliedVersion: string | null;
}

/** An object that was removed from the manifests, but is still recorded in the inventory. */
export interface DroppedObject {
  readonly key: string;
  /** Null if the API does not serve this kind. */
  readonly place: ObjectRef | null;
  readonly live: ApiObject | null;
  /** Whether this is a custom resource definition, and objects of its kind exist. */
  readonly isInUse: boolean;
}

export interface Apply {
  readonly key: string;
  readonly manifest: ApiObject;
  readonly place: ObjectRef;
  /** The manifest to send. It has `partOfLabel` if the object belongs to the controller. */
  readonly body: ApiObject;
  /** The object as it was observed. */
  readonly live: ApiObject | null;
  /** Whether to take over fields that others have set. */
  readonly force: boolean;
  /** Only for Jobs that belong to the controller. */
  readonly job?: JobStep;
}

export interface Removal {
  readonly key: string;
  readonly place: ObjectRef;
  readonly uid: string;
  /** Whether the object stays visible until its pods have ended. */
  readonly awaitsPods?: boolean;
}

export interface ManifestsPlan {
  readonly applies: readonly Apply[];
  /** Delete these objects only after all objects of the manifests are applied. */
  readonly removals: readonly Removal[];
  /** Objects that cannot be applied now. */
  readonly problems: readonly Refusal[];
  /** The keys of the objects that the inventory must record. */
  readonly keys: readonly string[];
  /** The runs of Jobs that are known to have started. */
  readonly runs: JobRuns['started'];
}

/**
 * @param setId the value of the label for objects that the controller creates
 * @param shared the keys in the inventories of the other sources
 * @param held the keys of wanted objects that are not applied now
 */
export function planManifests(
  setId: string,
  wanted: readonly WantedObject[],
  dropped: readonly DroppedObject[],
  shared: ReadonlySet<string> = new Set(),
  jobRuns: JobRuns = { origin: '', started: new Map() },
  held: ReadonlySet<string> = new Set(),
  mayBeEmpty = false,
): ManifestsPlan {
  const due = wanted.filter(({ key }) => !held.has(key));
  const ownJobs = due.filter(
    ({ manifest, live }) => isJob(manifest) && (live === null || isPartOf(live, setId)),
  );
  const jobs = new Map(
    ownJobs.map(({ key, manifest, live }) => [key, planJob(key, manifest, live, jobRuns)]),
  );
  const done = [...jobs]
    .filter(([, { action }]) => action === 'done')
    .map(([key, { run }]) => [key, run] as const);
  const verdict = dropped.map((object) => ({
    object,
    fate: wanted.length === 0 && !mayBeEmpty ? 'keep' : fateOf(object, setId, shared),
  }));
  const removals = verdict.flatMap(({ object: { key, place, live }, fate }) =>
    fate === 'remove' && place !== null ? [{ key, place, uid: live?.metadata.uid ?? '' }] : [],
  );
  // An open Ingress would answer for the paths of a protected one while that is missing.
  const guards = new Set(
    [
      ...wanted.filter(({ manifest }) => protectsPaths(manifest)),
      ...dropped.filter(({ live }) => protectsPaths(live)),
    ].map(({ key }) => key),
  );
  const inOrder: typeof byKind = (a, b) =>
    byKind(a, b) || Number(guards.has(b.key)) - Number(guards.has(a.key));
  return {
    applies: due.flatMap((object) => applyOf(object, setId, shared, jobs.get(object.key))).sort(inOrder),
    runs: new Map([...jobRuns.started, ...done]),
    removals: removals.sort((a, b) => inOrder(b, a)),
    problems: due.filter(({ key }) => jobs.get(key)?.action !== 'done').flatMap(problemOf),
    keys: [
      ...wanted.filter(({ place }) => place !== null).map(({ key }) => key),
      ...verdict.filter(({ fate }) => fate !== 'forget').map(({ object }) => object.key),
    ],
  };
}

function applyOf(
  { key, manifest, place, live, appliedVersion }: WantedObject,
  setId: string,
  shared: ReadonlySet<string>,
  job: JobStep | undefined,
): Apply[] {
  const isUnchanged =
    live !== null && (live.metadata.resourceVersion === appliedVersion || isCreatedOnce(manifest));
  const isDue = job === undefined ? !isUnchanged : job.action === 'apply' || job.action === 'replace';
  if (place === null || !isDue || isDeleted(live)) return [];
  if (job !== undefined)
    return [
      { key, manifest, place, live, job, force: true, body: withRun(withLabel(manifest, setId), job.run) },
    ];
  // An object that somebody else created does not get the label, so the controller never deletes it.
  const isOwn = live === null || isPartOf(live, setId);
  // Two sources that both force different values would overwrite each other forever.
  const force = isOwn || !shared.has(key);
  const body = fitManifest(isOwn ? withLabel(manifest, setId) : manifest, live);
  return [{ key, manifest, place, live, force, body }];
}

function problemOf({ key, manifest, place, live }: WantedObject): Refusal[] {
  const { apiVersion, kind } = manifest;
  if (place === null) return [{ what: key, reason: `The API has no kind ${kind} in ${apiVersion} yet.` }];
  return isDeleted(live) ? [{ what: key, reason: 'The old object is still being deleted.' }] : [];
}

/** `keep`: the object stays, and the inventory still lists it. `forget`: the inventory drops it. */
function fateOf(
  { key, place, live, isInUse }: DroppedObject,
  setId: string,
  shared: ReadonlySet<string>,
): 'remove' | 'keep' | 'forget' {
  if (place === null) return 'keep';
  if (live === null || !isPartOf(live, setId) || shared.has(key)) return 'forget';
  if (isKept(live)) return 'keep';
  const isProtected = protectedKinds.includes(parseKey(key).kind) && place.group === '';
  const mayGo = !isProtected || annotationOf(live, pruneAnnotation) === 'true';
  return mayGo && !isInUse && !isDeleted(live) ? 'remove' : 'keep';
}

/** These kinds contain data of users. */
const protectedKinds = ['Namespace', 'PersistentVolumeClaim', 'PersistentVolume'];

/** Whether deleting the object could delete data of users. */
export function holdsData({ kind }: ApiObject): boolean {
  return protectedKinds.includes(kind) || kind === 'CustomResourceDefinition';
}

/** Whether objects of this kind restrict or route requests, and so change what a trial sees. */
export function steersTraffic(kind: string): boolean {
  return /(Policy|PolicyBinding|Route|Ingress|VirtualService|DestinationRule|PeerAuthentication)$/.test(kind);
}

export function isKept(object: ApiObject): boolean {
  return annotationOf(object, 'helm.sh/resource-policy') === 'keep';
}

export function isPartOf({ metadata }: ApiObject, setId: string): boolean {
  return metadata.labels?.[partOfLabel] === setId;
}

export function withLabel(manifest: ApiObject, setId: string): ApiObject {
  const { metadata } = manifest;
  return { ...manifest, metadata: { ...metadata, labels: { ...metadata.labels, [partOfLabel]: setId } } };
}

function byKind(a: { readonly key: string }, b: { readonly key: string }): number {
  return compareKinds(parseKey(a.key).kind, parseKey(b.key).kind);
}

function protectsPaths(object: ApiObject | null): boolean {
  if (object?.kind !== 'Ingress') return false;
  const annotations = Object.fromEntries(textEntriesAt(object, 'metadata', 'annotations'));
  return Object.entries(controllerAnnotations(annotations)).some(mayRestrict);
}
