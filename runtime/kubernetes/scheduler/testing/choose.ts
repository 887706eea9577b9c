/** Chooses a node in a cluster that a test describes. */

import type { ProfileSettings } from '../../../config/scheduler-schema.ts';
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import type { Service } from '../../api/schemas/generated/types/api-core-v1.ts';
import { type Lister, objectIndex } from '../../client/machinery/object-index.ts';
import { namespaceOf } from '../../controllers/testing/open-cluster.ts';
import { chooseNode } from '../choose-node.ts';
import { clusterState } from '../cluster/cluster-state.ts';
import { podFacts } from '../cluster/pod-facts.ts';
import { readProfile } from '../profiles/read-profiles.ts';
import { testPod } from './objects.ts';

/** A pod whose UID is its name. */
export function pod(name: string, options: Parameters<typeof testPod>[1] = {}): ApiObject {
  return testPod(name, { ...options, metadata: { uid: name, ...options.metadata } });
}

export interface Cluster {
  /** Default: the default profile. */
  readonly profile?: ProfileSettings;
  readonly nodes: readonly ApiObject[];
  /** The pods that run, by the names of their nodes. */
  readonly running?: Readonly<Record<string, readonly ApiObject[]>>;
  readonly services?: readonly ApiObject[];
  /** PersistentVolumeClaims, PersistentVolumes, StorageClasses and the objects of CSI drivers. */
  readonly stored?: readonly ApiObject[];
}

/**
 * Returns the name of the chosen node, or the message if no node fits. If several nodes are equally good, the
 * default for `random` chooses the first one.
 */
export function choose(added: ApiObject, cluster: Cluster, random = 0): string {
  const { nodes, running = {}, services = [], stored = [] } = cluster;
  const [serviceIndex, namespaceIndex] = [objectIndex(), objectIndex()];
  const storedOf = <Type>(kind: string) => {
    const index = objectIndex();
    for (const one of stored) if (one.kind === kind) index.put(one);
    return index.lister as Lister<Type>;
  };
  for (const service of services) serviceIndex.put(service);
  namespaceIndex.put(namespaceOf('d'));
  namespaceIndex.put({ ...namespaceOf('e'), metadata: { name: 'e', labels: { team: 'e' } } });
  const state = clusterState({
    services: serviceIndex.lister as Lister<Service>,
    namespaces: namespaceIndex.lister,
    claims: storedOf('PersistentVolumeClaim'),
    volumes: storedOf('PersistentVolume'),
    classes: storedOf('StorageClass'),
    csiNodes: storedOf('CSINode'),
    csi: () => ({
      drivers: storedOf('CSIDriver'),
      capacities: storedOf('CSIStorageCapacity'),
      attachments: storedOf('VolumeAttachment'),
    }),
  });
  for (const one of nodes) state.putNode(one);
  for (const [name, pods] of Object.entries(running))
    for (const one of pods) state.putPod(podFacts(one), name);
  const choice = chooseNode(
    podFacts(added),
    state.snapshot,
    readProfile(cluster.profile ?? {}),
    () => random,
  );
  return choice.kind === 'node' ? choice.name : choice.message;
}
