/** Describes claims and volumes for `trivet volumes` and for the dashboard. Pure. */

import type { NodeStatus } from '../../admin/protocol.ts';
import type { ApiObject, ClaimObject, VolumeObject } from '../../kubernetes/api/objects/object-bytes.ts';
import { nanosOf } from '../../kubernetes/api/quantities.ts';
import type { Pod } from '../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import { keyOf, resources } from '../../kubernetes/client/object-ref.ts';
import { cloneSourceOf, isBegun, snapshotTimeOf } from '../../kubernetes/controllers/volumes/copy-marks.ts';
import {
  allowsManyNodes,
  driverOf,
  selectedNodeAnnotation,
} from '../../kubernetes/controllers/volumes/external-volumes.ts';
import { holderOf } from '../../kubernetes/controllers/volumes/find-volume.ts';
import {
  enforceAnnotation,
  explainLoss,
  isLocalVolume,
  isLost,
} from '../../kubernetes/controllers/volumes/local-state.ts';
import {
  type Copy,
  type ReplicationState,
  replicationOf,
} from '../../kubernetes/controllers/volumes/replicated-class.ts';
import { retainedAnnotation } from '../../kubernetes/controllers/volumes/restore-marks.ts';
import type { VolumeStats } from '../../kubernetes/node/stats/storage-use.ts';
import { ownerOf } from '../problems/application-problems.ts';
import type { Rights } from '../site-copy/rights.ts';
import type { State } from '../site-copy/state.ts';
import type { Measured, Size } from './volume-room.ts';
import type { CopyView, VolumeView } from './volume-view.ts';

/** The part of a node's page `stats/summary` that has the use of volumes. */
export interface VolumeSummary {
  readonly pods?: readonly { readonly volume?: readonly VolumeStats[] }[];
}

/** Null without a quorum, because a node then does not know which machines are online. */
type Members = readonly Pick<NodeStatus, 'name' | 'online'>[] | null;
type Health = Pick<VolumeView, 'state' | 'advice' | 'copies' | 'driver'>;

const replicationStates: Readonly<Record<ReplicationState, State>> = {
  healthy: { tone: 'good', text: 'Healthy' },
  syncing: { tone: 'warning', text: 'Syncing' },
  degraded: { tone: 'warning', text: 'Degraded' },
  unavailable: { tone: 'critical', text: 'Unavailable' },
};
const sharedNote = 'All its pods run on one machine, because a replicated volume has one writer.';
const unknown: State = { tone: 'neutral', text: 'Unknown' };

/** Lists the claims, and then the volumes without a claim, which still take space. */
export function describeVolumes(rights: Rights, members: Members): readonly VolumeView[] {
  const mounts = rights.list(resources.pods).flatMap((pod) => claimsOf(pod).map((key) => ({ pod, key })));
  const mountsOf = Map.groupBy(mounts, ({ key }) => key);
  const claimed = rights.list(resources.persistentVolumeClaims).map((claim): VolumeView => {
    const { metadata, spec, status } = claim;
    const pods = (mountsOf.get(keyOf(claim)) ?? []).map(({ pod }) => pod);
    const volume = rights.volumeOf(claim);
    const health = healthOf(volume, members);
    return {
      namespace: metadata.namespace ?? '',
      name: metadata.name ?? '',
      volume: volume?.metadata.name ?? '',
      node: nodeOf(volume) ?? pods[0]?.spec?.nodeName ?? metadata.annotations?.[selectedNodeAnnotation] ?? '',
      ...sizeOf(claim),
      storageClass: spec?.storageClassName ?? '',
      users: [...new Set(pods.map((pod) => ownerOf(pod).name))],
      ...(status?.phase === 'Bound' || (volume && isLost(volume))
        ? withSnapshot(claim, health)
        : unboundHealth(status?.phase, pods.length > 0)),
    };
  });
  const shown = new Set(claimed.map(({ volume }) => volume));
  const others = rights.list(resources.persistentVolumes).filter((volume) => !shown.has(keyOf(volume)));
  return [...claimed, ...others.map((volume) => describeUnclaimed(volume, members))];
}

export function sizeOf({ metadata, spec, status }: ClaimObject): Size {
  const sizeBytes = bytesOf(status?.capacity?.storage ?? spec?.resources?.requests?.storage);
  return { sizeBytes, ...(metadata.annotations?.[enforceAnnotation] === 'false' && { isUnlimited: true }) };
}

/** Reads the use of claims, by `NAMESPACE/NAME`, from the nodes' pages `stats/summary`. */
export function measurementsIn(summaries: readonly (VolumeSummary | null)[]): ReadonlyMap<string, Measured> {
  const all = summaries.flatMap((page) => page?.pods ?? []).flatMap((pod) => pod.volume ?? []);
  return new Map(all.map((one) => [keyOf({ metadata: one.pvcRef ?? {} }), one]));
}

function claimsOf({ metadata, spec }: Pod): readonly string[] {
  return (spec?.volumes ?? []).flatMap(({ name, ephemeral, persistentVolumeClaim }) => {
    const claim = ephemeral ? `${metadata?.name}-${name}` : persistentVolumeClaim?.claimName;
    return claim ? `${metadata?.namespace}/${claim}` : [];
  });
}

function withSnapshot(claim: ApiObject, health: Health): Health {
  const time = snapshotTimeOf(claim);
  if (isBegun(claim)) {
    const advice = `A release finishes this copy of ${cloneSourceOf(claim)} when the old pods have ended.`;
    return { ...health, state: { tone: 'neutral', text: 'Unfinished snapshot' }, advice };
  }
  if (time === '' || health.state.tone !== 'good') return health;
  const advice = `${keyOf(claim)} has the files that ${cloneSourceOf(claim)} had at ${time}. To go back to them: trivet volumes revert ${keyOf(claim)}`;
  return { ...health, state: { tone: 'good', text: 'Snapshot' }, advice };
}

function describeUnclaimed(volume: VolumeObject, members: Members): VolumeView {
  const { spec, status } = volume;
  const health = healthOf(volume, members);
  const phase: State = {
    tone: status?.phase === 'Failed' ? 'warning' : 'neutral',
    text: status?.phase ?? 'Pending',
  };
  return {
    namespace: '',
    name: keyOf(volume),
    volume: keyOf(volume),
    node: nodeOf(volume) ?? '',
    sizeBytes: bytesOf(spec?.capacity?.storage),
    storageClass: spec?.storageClassName ?? '',
    users: [],
    ...health,
    state: health.state.tone === 'good' ? phase : health.state,
    advice: health.advice || adviseUnclaimed(volume),
  };
}

function adviseUnclaimed(volume: VolumeObject): string {
  const { namespace, name, state } = holderOf(volume) ?? {};
  if (!name || !(isLocalVolume(volume) || replicationOf(volume))) return '';
  if (state === 'reserved') return `It is reserved for the PVC ${namespace}/${name}.`;
  return `To use the former data of ${namespace}/${name} again: trivet volumes bring-back ${keyOf(volume)}`;
}

function adviseRetained(volume: VolumeObject | null): string {
  const isMarked = Boolean(volume?.metadata.annotations?.[retainedAnnotation]);
  if (!isMarked || volume?.spec?.persistentVolumeReclaimPolicy !== 'Retain') return '';
  return `A restore has set the reclaim policy of ${volume?.metadata.name} to Retain. Set it to Delete again if no other cluster uses the data.`;
}

function healthOf(volume: VolumeObject | null, members: Members): Health {
  if (volume !== null && isLost(volume))
    return { state: { tone: 'critical', text: 'Lost' }, advice: explainLoss(volume), copies: [] };
  const absenceOf = (node: string): string | null => {
    const named = members?.filter(({ name }) => name === node);
    if (named === undefined || named.some(({ online }) => online)) return null;
    return named.length === 0 ? 'removed' : 'offline';
  };
  const replication = replicationOf(volume);
  if (replication !== null)
    return {
      state: (members && replicationStates[replication.state]) ?? unknown,
      advice: replication.sentence || (replication.writer && allowsManyNodes(volume) ? sharedNote : ''),
      copies: replication.copies.map((copy) => describeCopy(copy, replication.writer, absenceOf(copy.node))),
    };
  const node = nodeOf(volume);
  const absence = node === null ? null : absenceOf(node);
  const copies = node === null ? [] : [{ node, notes: absence === null ? [] : [absence] }];
  const driver = driverOf(volume);
  const place = { copies, ...(driver !== '' && { driver }) };
  if (absence === null)
    return {
      state: members ? { tone: 'good', text: 'Bound' } : unknown,
      advice: adviseRetained(volume),
      ...place,
    };
  return {
    state: { tone: 'critical', text: `Machine ${absence}` },
    advice: `Its only copy is on ${node}, which is ${absence}.`,
    ...place,
  };
}

function describeCopy(
  { node, state, percent, problem }: Copy,
  writer: string | null,
  absence: string | null,
): CopyView {
  const progress = state === 'partial' && percent !== null ? `${Math.floor(percent)}%` : state;
  const notes = [
    node === writer && 'writer',
    state !== 'current' && progress,
    problem !== '' && 'faulty',
    absence,
  ];
  return { node, notes: notes.filter((note) => typeof note === 'string') };
}

function unboundHealth(phase: string | undefined, isUsed: boolean): Health {
  const health = (tone: State['tone'], text: string, advice = '') => ({
    state: { tone, text },
    advice,
    copies: [],
  });
  if (phase === 'Lost')
    return health(
      'critical',
      'Lost',
      'Its PersistentVolume was deleted. Use "trivet volumes bring-back", restore it from a backup, or delete the PVC to begin with an empty one.',
    );
  return isUsed
    ? health('warning', 'Pending', 'It has no volume yet. The events of the PVC and of its pod say why.')
    : health('neutral', 'Waits for a pod');
}

/** The writer of a replicated volume, or the only node that reaches another volume. Otherwise null. */
function nodeOf(volume: VolumeObject | null): string | null {
  const replication = replicationOf(volume);
  if (replication !== null) return replication.writer ?? '';
  // Drivers for a machine's own disks have their own labels, such as topology.topolvm.io/node.
  const nodeKey = driverOf(volume) === '' ? /^kubernetes\.io\/hostname$/ : /\/(hostname|node|nodename)$/;
  const names = (volume?.spec?.nodeAffinity?.required?.nodeSelectorTerms ?? [])
    .flatMap((term) => term.matchExpressions ?? [])
    .filter((one) => nodeKey.test(one.key) && one.operator === 'In')
    .flatMap((one) => one.values ?? []);
  return names.length === 1 ? names[0]! : null;
}

function bytesOf(quantity = '0'): number {
  return Number(nanosOf(quantity) / 1_000_000_000n);
}
