/** Finds the volumes of CSI drivers that need a person. */
import { type Problem, problemOf } from '../../base/problems/problem.ts';
import type { ApiObject, ClaimObject, ObjectLike } from '../../kubernetes/api/objects/object-bytes.ts';
import { hasCondition } from '../../kubernetes/api/objects/object-state.ts';
import type { VolumeAttachment } from '../../kubernetes/api/schemas/generated/types/api-storage-v1.ts';
import type { ApiClient } from '../../kubernetes/client/api-client.ts';
import { listerOf } from '../../kubernetes/client/machinery/object-index.ts';
import type { Resource } from '../../kubernetes/client/object-ref.ts';
import { keyOf, resources } from '../../kubernetes/client/object-ref.ts';
import {
  attachmentName,
  type CsiObjects,
  type Demand,
  demandsOf,
  isAttached,
  uniqueNameOf,
} from '../../kubernetes/controllers/csi/demands.ts';
import { isOutOfService } from '../../kubernetes/controllers/pods/plan-pod-end.ts';
import {
  allowsManyNodes,
  awaitedProvisionerOf,
  isExclusiveDisk,
} from '../../kubernetes/controllers/volumes/external-volumes.ts';
import { claimOf, reaches } from '../../kubernetes/controllers/volumes/find-volume.ts';
import { titleOf } from '../storage/volume-object.ts';

type Seen = Omit<CsiObjects, 'drivers'>;
type Use = Omit<Demand, 'pods'>;

/** A disk to which a lost node may still write. */
export interface HeldDisk {
  readonly node: string;
  readonly title: string;
  readonly namespace: string;
  /** Whether a ready node could take the disk now. Only then is it reported as `VolumeHeld`. */
  readonly canMove: boolean;
}

export async function readDriverProblems(client: Pick<ApiClient, 'list'>): Promise<readonly Problem[]> {
  const seen = await readObjects(client);
  return [
    ...heldDisksOf(seen).flatMap((one) => (one.canMove ? heldByLostNode(one) : [])),
    ...seen.attachments.lister.all().flatMap((one) => stuckAttachment(one, seen) ?? []),
    ...seen.claims.lister.all().flatMap((one) => unansweredClaim(one) ?? []),
  ];
}

export async function readHeldDisks(client: Pick<ApiClient, 'list'>): Promise<readonly HeldDisk[]> {
  return heldDisksOf(await readObjects(client));
}

async function readObjects(client: Pick<ApiClient, 'list'>): Promise<Seen> {
  const read = async <Type>(of: Resource<Type>, isNeeded = true) => ({
    lister: listerOf<Type>(isNeeded ? (await client.list({ ...of, namespace: '' })).items : []),
  });
  const nodes = await read(resources.nodes);
  return {
    nodes,
    pods: await read(resources.pods, !nodes.lister.all().every((node) => hasCondition(node, 'Ready'))),
    claims: await read(resources.persistentVolumeClaims),
    volumes: await read(resources.persistentVolumes),
    attachments: await read(resources.volumeAttachments),
  };
}

/** Returns the volumes that pods need, and those that a node has not unmounted although its pod is gone. */
function usesOf(seen: Seen): readonly Use[] {
  const volumes = new Map(seen.volumes.lister.all().map((one) => [uniqueNameOf(one), one]));
  const uses = new Map<string, Use>(demandsOf(seen).map((one) => [one.name, one]));
  for (const holder of seen.nodes.lister.all().filter((one) => !isOutOfService(one))) {
    const node = keyOf(holder);
    for (const uniqueName of holder.status?.volumesInUse ?? []) {
      const [name, volume] = [attachmentName(uniqueName, node), volumes.get(uniqueName)];
      if (volume !== undefined && !uses.has(name)) uses.set(name, { name, node, volume });
    }
  }
  return [...uses.values()];
}

function heldDisksOf(seen: Seen): readonly HeldDisk[] {
  const { nodes, attachments } = seen;
  return usesOf(seen).flatMap(({ name, node, volume }) => {
    const holder = nodes.lister.byKey(node);
    if (holder === null || hasCondition(holder, 'Ready') || allowsManyNodes(volume)) return [];
    if (attachments.lister.byKey(name) === null && !isExclusiveDisk(volume)) return [];
    const canTake = (other: ApiObject): boolean =>
      hasCondition(other, 'Ready') &&
      reaches({ name: keyOf(other), labels: other.metadata.labels ?? {} }, volume);
    const namespace = claimOf(volume)?.namespace ?? '';
    return { node, title: titleOf(volume), namespace, canMove: nodes.lister.all().some(canTake) };
  });
}

function heldByLostNode({ node, title, namespace }: HeldDisk): Problem {
  return problemOf('VolumeHeld', `Volume ${title}`, {
    title: `The volume of ${title} cannot move, because ${node} is not ready and may still write to it.`,
    advice: `Bring ${node} back, or switch it off and then run "kubectl taint node ${node} node.kubernetes.io/out-of-service:NoExecute". Remove the taint when it has returned.`,
    namespace,
    nodes: [node],
  });
}

/** The driver's error is not quoted, because problems leave the site, and it may contain credentials. */
function stuckAttachment(attachment: ObjectLike<VolumeAttachment>, { volumes }: Seen): Problem | null {
  const isLeaving = attachment.metadata.deletionTimestamp !== undefined;
  const volume = volumes.lister.byKey(attachment.spec?.source.persistentVolumeName ?? '');
  if (volume === null || (isAttached(attachment) && !isLeaving)) return null;
  const node = attachment.spec?.nodeName ?? '';
  const hasError = attachment.status?.[isLeaving ? 'detachError' : 'attachError'] !== undefined;
  const remedy = hasError
    ? 'reports an error: read it, and correct its cause'
    : 'does not answer: check that the pod with its attacher runs';
  return problemOf('AttachmentStuck', `Volume ${titleOf(volume)}`, {
    key: `AttachmentStuck/${keyOf(attachment)}`,
    title: `The volume of ${titleOf(volume)} cannot be ${isLeaving ? 'detached from' : 'attached to'} ${node}.`,
    advice: `The driver ${attachment.spec?.attacher ?? ''} ${remedy}.`,
    command: `kubectl describe volumeattachment ${keyOf(attachment)}`,
    namespace: claimOf(volume)?.namespace ?? '',
    nodes: [node],
  });
}

function unansweredClaim(claim: ClaimObject): Problem | null {
  const { namespace = '', name } = claim.metadata;
  if (awaitedProvisionerOf(claim) === '' || claim.metadata.deletionTimestamp !== undefined) return null;
  return problemOf('VolumeNotProvisioned', `Volume ${keyOf(claim)}`, {
    title: `The PVC ${keyOf(claim)} gets no volume.`,
    advice: `Check that the provisioner of the class ${claim.spec?.storageClassName ?? ''} is installed and runs. The PVC's events have its errors.`,
    command: `kubectl -n ${namespace} describe pvc ${name}`,
    namespace,
  });
}
