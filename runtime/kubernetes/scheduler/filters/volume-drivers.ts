/**
 * Keeps pods with CSI volumes from nodes that call no drivers, and from nodes where the driver reports too
 * little space for a new volume. (pkg/scheduler/framework/plugins/volumebinding) Pure.
 */
import type { ClaimObject } from '../../api/objects/object-bytes.ts';
import { selects } from '../../apiserver/kinds/meta/selection.ts';
import { driverOf, selectedNodeOf } from '../../controllers/volumes/external-volumes.ts';
import { bytesOf, claimSpecOf, reaches, volumesFor } from '../../controllers/volumes/find-volume.ts';
import type { NodeFacts } from '../cluster/node-facts.ts';
import type { Snapshot } from '../cluster/snapshot.ts';
import { type Filter, fits } from './filter.ts';

const isFull = ['node(s) did not have enough free storage'];

export const volumeDrivers: Filter = {
  helpedBy: ['claim'],
  prepare: ({ namespace, claims: names, spec }, cluster) => {
    const claims = names.flatMap((name) => cluster.claim(namespace, name) ?? []);
    const needsDriver = (claim: ClaimObject): boolean =>
      driverOf(cluster.volume(claim.spec?.volumeName ?? '')) !== '' ||
      futureDriverOf(claim, cluster) !== null;
    if (!claims.some(needsDriver) && !spec.volumes?.some(({ csi }) => csi)) return null;
    const tests = claims
      .filter((claim) => futureDriverOf(claim, cluster)?.spec?.storageCapacity)
      .map((claim) => testCapacity(claim, cluster));
    return ({ facts }) => (tests.every((hasRoom) => hasRoom(facts)) ? fits : isFull);
  },
};

/** The CSIDriver that will make the volume of an unbound claim. */
function futureDriverOf(claim: ClaimObject, cluster: Snapshot) {
  if (claim.spec?.volumeName) return null;
  return cluster.csi()?.drivers.byKey(cluster.classOf(claim)?.provisioner ?? '') ?? null;
}

function testCapacity(claim: ClaimObject, cluster: Snapshot): (node: NodeFacts) => boolean {
  const { storageClassName, resources } = claimSpecOf(claim);
  const wanted = bytesOf(resources?.requests?.storage);
  const existing = volumesFor(claim, cluster.volumes());
  const topologies = (cluster.csi()?.capacities.all() ?? [])
    .filter((one) => one.storageClassName === storageClassName)
    .filter((one) => bytesOf(one.maximumVolumeSize ?? one.capacity) >= wanted)
    .flatMap(({ nodeTopology }) => nodeTopology ?? []);
  // The volume that is being made on the selected node may already count as used space.
  return (node) =>
    selectedNodeOf(claim) === node.name ||
    existing.some((volume) => reaches(node, volume)) ||
    topologies.some((selector) => selects(selector, node.labels) === true);
}
