/** Decides which claims are backed up, on which node, and which ones together. Pure. */

import type { Omission } from '../../../cluster/backup/manifest.ts';
import type {
  ApiObject,
  ClaimObject,
  PodObject,
  VolumeObject,
} from '../../../kubernetes/api/objects/object-bytes.ts';
import type { Pod } from '../../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import { controllerOf } from '../../../kubernetes/client/machinery/ownership.ts';
import { hasEnded } from '../../../kubernetes/client/machinery/pod-state.ts';
import { keyOf } from '../../../kubernetes/client/object-ref.ts';
import { snapshotSetOf } from '../../../kubernetes/controllers/volumes/copy-marks.ts';
import { driverOf } from '../../../kubernetes/controllers/volumes/external-volumes.ts';
import { isVolumeOf } from '../../../kubernetes/controllers/volumes/find-volume.ts';
import {
  localProvisioner,
  provisionerAnnotation,
} from '../../../kubernetes/controllers/volumes/local-class.ts';
import { claimsOf } from '../../../kubernetes/controllers/volumes/plan-protection.ts';
import { recordOf } from '../../../kubernetes/controllers/volumes/replicated-class.ts';
import { isSwitching, restoreIdOf } from '../../../kubernetes/controllers/volumes/restore-marks.ts';
import { hookSecondsOf } from './pod-rules.ts';

const skipAnnotation = 'trivet/backup';

/** Claims that a pod uses together, such as a database and its log. They are copied at the same instant. */
export interface VolumeGroup {
  readonly node: string;
  readonly claims: readonly ClaimObject[];
}

export interface ObservedVolumes {
  readonly claims: readonly ClaimObject[];
  readonly volumes: readonly VolumeObject[];
  readonly pods: readonly PodObject[];
  readonly isOnline: (node: string) => boolean;
}

export function planVolumes({ claims, volumes, pods, isOnline }: ObservedVolumes) {
  const leftOut: Omission[] = [];
  let groups: VolumeGroup[] = [];
  for (const claim of claims) {
    const volume = volumes.find((one) => isVolumeOf(claim, one));
    const omission = whyLeftOut(claim, volume);
    const node = volume && nodeOf(volume, isOnline);
    if (omission === null && node) groups.push({ node, claims: [claim] });
    else leftOut.push(omit(claim, ...(omission ?? ['failed', 'no node has a current copy'])));
  }
  leftOut.push(...volumes.filter((volume) => isKeptAlone(volume, claims)).map(omitVolume));
  for (const pod of pods) {
    const node = pod.spec?.nodeName ?? '';
    const used = groups.filter(
      (group) => group.node === node && group.claims.some((claim) => uses(pod, claim)),
    );
    if (used.length > 1)
      groups = [
        ...groups.filter((group) => !used.includes(group)),
        { node, claims: used.flatMap((group) => group.claims) },
      ];
  }
  // Groups with commands come last, so that they cannot delay the others.
  const timed = groups.map((group) => ({
    ...group,
    hookSeconds: pods
      .filter((pod) => group.claims.some((claim) => uses(pod, claim)))
      .reduce((sum, pod) => sum + hookSecondsOf(pod as Pod), 0),
  }));
  const notes = groups
    .flatMap((group) => group.claims)
    .filter(({ metadata }) => !['', 'true'].includes(metadata.annotations?.[skipAnnotation] ?? ''))
    .map(
      (claim) =>
        `the annotation ${skipAnnotation} of ${keyOf(claim)} must be "true" or "false", and counts as "true"`,
    );
  return { groups: timed.sort((a, b) => a.hookSeconds - b.hookSeconds), leftOut, notes };
}

function isKeptAlone(volume: VolumeObject, claims: readonly ClaimObject[]): boolean {
  const hasClaim = claims.some((claim) => isVolumeOf(claim, volume));
  return isManaged(volume) && isRetained(volume) && !hasClaim;
}

export function isRetained(volume: VolumeObject | null | undefined): boolean {
  return volume?.spec?.persistentVolumeReclaimPolicy === 'Retain';
}

function omitVolume(volume: VolumeObject): Omission {
  const reason = 'this retained volume has no PVC: bind one to it, so that it is saved';
  return { ...omit(volume, 'foreign', reason), namespace: 'persistentvolume' };
}

function whyLeftOut(claim: ClaimObject, volume: VolumeObject | undefined): [Omission['kind'], string] | null {
  const choice = claim.metadata.annotations?.[skipAnnotation] ?? '';
  const driver = driverOf(volume ?? null);
  if (driver !== '')
    return ['foreign', `the CSI driver ${driver} keeps its data: back it up on that storage`];
  if (volume !== undefined && !isManaged(volume)) return ['foreign', 'Trivet has not created its volume'];
  if (choice === 'false' && snapshotSetOf(claim) !== '') return ['empty', 'it is a snapshot'];
  if (choice === 'false') return ['empty', `it has the annotation ${skipAnnotation}: "false"`];
  if (claim.metadata.ownerReferences?.some((owner) => owner.kind === 'Pod'))
    return ['empty', 'it ends with its pod'];
  if (restoreIdOf(claim) !== '')
    return ['failed', isSwitching(claim) ? 'it is getting a new volume' : 'it is being restored'];
  if (claim.status?.phase === 'Lost') return ['failed', 'its data is lost: restore the PVC, or delete it'];
  return volume === undefined ? ['empty', 'it has no volume yet'] : null;
}

export function omit(claim: ClaimObject, kind: Omission['kind'], reason: string): Omission {
  const { namespace = '', name = '', uid = '' } = claim.metadata;
  return { namespace, name, uid, kind, reason, ...(snapshotSetOf(claim) !== '' && { isSnapshot: true }) };
}

/** Whether the volume is of the class `local` or `replicated`. */
export function isManaged(volume: VolumeObject): boolean {
  return (
    recordOf(volume) !== null || volume.metadata.annotations?.[provisionerAnnotation] === localProvisioner
  );
}

/** Returns the node that can open the volume. */
export function nodeOf(volume: VolumeObject, isOnline: (node: string) => boolean): string | undefined {
  const nodes = nodesOf(volume);
  return recordOf(volume)?.writer ?? nodes.find(isOnline) ?? nodes[0];
}

/**
 * Returns a node that can open a volume and its snapshot. If they are replicated, they may have only one node
 * in common. A writer on another node must end first.
 */
export function nodeOfBoth(
  source: VolumeObject,
  snapshot: VolumeObject,
  isOnline: (node: string) => boolean,
): string | undefined {
  const common = nodesOf(snapshot).filter((node) => nodesOf(source).includes(node));
  return common.find((node) => node === recordOf(source)?.writer) ?? common.find(isOnline) ?? common[0];
}

function nodesOf(volume: VolumeObject): readonly string[] {
  const terms = volume.spec?.nodeAffinity?.required?.nodeSelectorTerms ?? [];
  return terms.flatMap(({ matchExpressions = [], matchFields = [] }) =>
    [...matchExpressions, ...matchFields].flatMap(({ values = [] }) => values),
  );
}

/** Whether a pod has the claim, and has not ended. */
export function uses(pod: PodObject, { metadata: { namespace, name = '' } }: ApiObject): boolean {
  return pod.metadata.namespace === namespace && !hasEnded(pod) && claimsOf(pod).includes(name);
}

export function hasController(pod: PodObject): boolean {
  return controllerOf(pod) !== null;
}
