/** Tells users that a volume ties their pod to one machine. Pure. */

import type { EventText } from '../client/machinery/record-events.ts';
import { allowsManyNodes } from '../controllers/volumes/external-volumes.ts';
import { localProvisioner } from '../controllers/volumes/local-class.ts';
import { explainLoss, isLost, nodeOfVolume } from '../controllers/volumes/local-state.ts';
import { replicatedProvisioner } from '../controllers/volumes/replicated-class.ts';
import type { PodFacts } from './cluster/pod-facts.ts';
import type { Snapshot } from './cluster/snapshot.ts';

/**
 * Returns an event for each of the pod's local or shared claims that is tied to a node. A claim is tied to
 * the node of its volume. A claim without a volume is tied to the node of a pod that uses the claim.
 */
export function explainVolumes({ namespace, claims }: PodFacts, cluster: Snapshot): readonly EventText[] {
  return claims.flatMap((name): EventText[] => {
    const claim = cluster.claim(namespace, name);
    const provisioner = claim && (cluster.classOf(claim)?.provisioner ?? '');
    if (provisioner === replicatedProvisioner && allowsManyNodes(claim))
      return explainSharing(name, cluster.nodesOfClaim(namespace, name));
    if (provisioner !== localProvisioner) return [];
    const volume = cluster.volume(claim?.spec?.volumeName ?? '');
    if (volume !== null && isLost(volume))
      return [{ type: 'Warning', reason: 'ClaimLost', message: explainLoss(volume) }];
    const [node] = volume === null ? cluster.nodesOfClaim(namespace, name) : [nodeOfVolume(volume)];
    if (!node) return [];
    const message = `The data of the PVC "${name}" is on the node ${node}. The pod runs only there, and waits while this node is unavailable.`;
    return [{ type: 'Normal', reason: 'LocalVolume', message } as const];
  });
}

function explainSharing(name: string, [node]: ReadonlySet<string>): EventText[] {
  if (node === undefined) return [];
  const message = `All pods of the PVC "${name}" run on one node, now ${node}, because a replicated volume has one writer. If this pod does not fit there, remove its required anti-affinity or spreading, delete the other pods so that all move, or use an NFS volume.`;
  return [{ type: 'Normal', reason: 'SharedVolume', message }];
}
