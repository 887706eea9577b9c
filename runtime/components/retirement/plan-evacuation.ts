/** Decides the next steps that take the data off a machine before it leaves. Pure. */
import type { ApiObject, ClaimObject } from '../../kubernetes/api/objects/object-bytes.ts';
import { controllerOf } from '../../kubernetes/client/machinery/ownership.ts';
import { nodeOf } from '../../kubernetes/client/machinery/pod-state.ts';
import { keyOf } from '../../kubernetes/client/object-ref.ts';
import { canMove, type ObservedPlacement } from '../../kubernetes/controllers/taints/can-move.ts';
import { leftoverOf } from '../../kubernetes/controllers/volumes/copy-marks.ts';
import { isLocalVolume, isLost, nodeOfVolume } from '../../kubernetes/controllers/volumes/local-state.ts';
import { recordOf, type VolumeRecord } from '../../kubernetes/controllers/volumes/replicated-class.ts';
import { replacementIdOf } from '../../kubernetes/controllers/volumes/restore-marks.ts';
import { isHistoryClaim } from '../monitoring/names.ts';
import { peerOf, usableCopies } from '../storage/arbiter.ts';
import { chooseMachine } from '../storage/leader/placement.ts';
import { isReleased, type SiteObjects, StorageView } from '../storage/leader/site.ts';
import { sizeText, titleOf } from '../storage/volume-object.ts';

export interface ObservedEvacuation extends SiteObjects {
  readonly node: string;
  readonly claims: readonly ClaimObject[];
  /** Whether a member has a version that moves no copies. */
  readonly hasOlderMember: boolean;
}

/** `title` is `NAMESPACE/PVC`, or the name of a volume without a claim. */
export type EvacuationStep = { readonly title: string } & (
  | { readonly kind: 'move'; readonly volume: string; readonly targets: readonly string[] }
  | { readonly kind: 'evict'; readonly pods: readonly ApiObject[] }
  | { readonly kind: 'wait'; readonly text: string }
  /** `reason` is a full sentence. */
  | { readonly kind: 'stuck'; readonly reason: string }
);

/** Returns a step for each volume that still needs the machine. */
export function planEvacuation(seen: ObservedEvacuation): readonly EvacuationStep[] {
  const site = new StorageView(seen);
  const claims = new Map(seen.claims.map((claim) => [claim.spec?.volumeName ?? '', claim]));
  return seen.volumes.flatMap((volume): EvacuationStep | [] => {
    const [name = '', record] = [volume.metadata.name, recordOf(volume)];
    const isHere = record
      ? needsNode(record, seen.node)
      : isLocalVolume(volume) && !isLost(volume) && nodeOfVolume(volume) === seen.node;
    // The copy from before a release is no workload's data.
    if (!isHere || leftoverOf(volume) === 'copy') return [];
    const claim = claims.get(name);
    const title = claim ? keyOf(claim) : name;
    const isReclaimed =
      volume.spec?.persistentVolumeReclaimPolicy === 'Delete' && Boolean(volume.spec?.claimRef?.uid);
    if (claim === undefined && isReclaimed)
      return {
        title,
        kind: 'wait',
        text: `The volume ${name} is being ${isReleased(volume) ? 'deleted' : 'bound or released'}.`,
      };
    if (replacementIdOf(claim)) return { title, kind: 'wait', text: `${title} is getting a new volume.` };
    if (record !== null) return planCopy(seen, site, title, record, claim ? titleOf(volume) : '');
    if (claim === undefined)
      return { title, kind: 'stuck', reason: 'It has no PVC: bring it back, or delete it.' };
    const { namespace = '', name: claimName = '' } = claim.metadata;
    return isHistoryClaim({ namespace, name: claimName }) ? [] : planDirectory(seen, site, claim, name);
  });
}

/** A replaced copy is still the only fallback until its replacement is complete. */
function needsNode(record: VolumeRecord, node: string): boolean {
  const isAwaited = record.retired?.node === node && usableCopies(record).length < 2;
  return isAwaited || record.copies.some((copy) => copy.node === node);
}

function planDirectory(
  seen: ObservedEvacuation,
  site: StorageView,
  claim: ClaimObject,
  volume: string,
): EvacuationStep {
  const title = keyOf(claim);
  // The volume ends with its pod, so the pod leaves in its place.
  if (controllerOf(claim)?.kind === 'Pod')
    return (
      planUsers(seen, site, title, site.usersOf(title)) ?? {
        title,
        kind: 'stuck',
        reason: 'It belongs to a pod that has ended: delete that pod.',
      }
    );
  const load = (name: string) => seen.volumes.filter((one) => nodeOfVolume(one) === name).length;
  const open = openNodes(seen, site);
  // A move takes the other volumes of a pod along.
  const reason =
    open.length === 0 ? 'No other machine takes pods.' : explainTie(site.usersOf(title), open, () => null);
  if (reason !== null) return { title, kind: 'stuck', reason };
  return { title, kind: 'move', volume, targets: open.map(keyOf).sort((a, b) => load(a) - load(b)) };
}

/** The addon replaces a copy on a leaving machine as soon as that machine is not the writer. */
function planCopy(
  seen: ObservedEvacuation,
  site: StorageView,
  title: string,
  record: VolumeRecord,
  claimKey: string,
): EvacuationStep {
  const { node } = seen;
  const stuck = (reason: string) => ({ title, kind: 'stuck', reason }) as const;
  if (seen.hasOlderMember)
    return stuck('Copies move only when all machines have this version: finish the update.');
  const coming = record.copies.find(
    (copy) => copy.node !== node && copy.state !== 'current' && site.isOnline(copy.node),
  );
  if (coming !== undefined && record.phase !== 'blank')
    return {
      title,
      kind: 'wait',
      text: `${coming.node} is receiving a copy of ${title}: ${Math.floor(coming.percent ?? 0)} %`,
    };
  const peer = peerOf(record, node);
  if (peer !== undefined && !site.isOnline(peer.node))
    return stuck(`Its other copy is on ${peer.node}, which is offline.`);
  const machines = site.machinesFor(claimKey).filter(({ name }) => name !== node);
  if (chooseMachine(machines, { bytes: record.wantedBytes, beside: peer?.node ?? node }) === undefined)
    return stuck(`No further machine has room for a copy of ${sizeText(record.wantedBytes)}.`);
  const users = peer === undefined ? [] : site.usersOf(claimKey);
  return (
    planUsers(seen, site, title, users) ?? {
      title,
      kind: 'wait',
      text: `${title} is getting a copy on another machine.`,
    }
  );
}

/** Returns null if none of the pods is on the machine. */
function planUsers(
  seen: ObservedEvacuation,
  site: StorageView,
  title: string,
  users: readonly ApiObject[],
): EvacuationStep | null {
  const pods = users.filter((pod) => nodeOf(pod) === seen.node);
  // Local volumes move first, so they do not tie the pod to its machine.
  const volumeOf = (namespace: string, name: string) => {
    const volume = site.volumeOf(`${namespace}/${name}`);
    return volume && !isLocalVolume(volume) ? volume : null;
  };
  const reason = explainTie(pods, openNodes(seen, site), volumeOf);
  if (reason !== null) return { title, kind: 'stuck', reason };
  return pods.length === 0 ? null : { title, kind: 'evict', pods };
}

/** Returns null if all pods would start again on one of the nodes. */
function explainTie(
  pods: readonly ApiObject[],
  nodes: readonly ApiObject[],
  volumeOf: ObservedPlacement['volumeOf'],
): string | null {
  const isReplaced = (pod: ApiObject) => (controllerOf(pod)?.kind ?? 'DaemonSet') !== 'DaemonSet';
  const tied = pods.find(
    (pod) => !isReplaced(pod) || !canMove(pod, { nodes, volumeOf, ownerOf: () => null }),
  );
  return tied ? `Its pod ${keyOf(tied)} would not start on another machine: change or delete it.` : null;
}

function openNodes({ node, nodes, members }: ObservedEvacuation, site: StorageView): readonly ApiObject[] {
  const isWitness = (name: string) => members.some((one) => one.name === name && one.isWitness);
  return nodes.filter((one) => {
    const name = keyOf(one);
    return name !== node && site.isOnline(name) && !isWitness(name) && !one.spec?.unschedulable;
  });
}
