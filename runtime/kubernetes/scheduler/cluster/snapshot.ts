/**
 * The view of the cluster on which filters and scores base their decisions. Filters and scores must not
 * change it.
 */

import type { ClaimObject, Typed } from '../../api/objects/object-bytes.ts';
import type {
  Affinity,
  PersistentVolume,
  PersistentVolumeClaim,
  Service,
} from '../../api/schemas/generated/types/api-core-v1.ts';
import type {
  CSIDriver,
  CSINode,
  CSIStorageCapacity,
  StorageClass,
  VolumeAttachment,
} from '../../api/schemas/generated/types/api-storage-v1.ts';
import type { Labels } from '../../api/selectors/label-selector.ts';
import type { HostPort } from '../../apiserver/kinds/core/pods/host-ports.ts';
import type { Lister } from '../../client/machinery/object-index.ts';
import type { Amounts } from './amounts.ts';
import type { NodeFacts } from './node-facts.ts';

export interface Snapshot {
  readonly nodes: readonly NodeView[];
  readonly node: (name: string) => NodeView | null;
  readonly groupsIn: (namespace: string) => Iterable<PodGroup>;
  /** The groups whose pods have pod affinity or anti-affinity rules, in all namespaces. */
  readonly groupsWithAffinity: () => Iterable<PodGroup>;
  /** The number of nodes that have a container image. */
  readonly nodesWithImage: (name: string) => number;
  readonly servicesIn: (namespace: string) => readonly Service[];
  readonly claim: (namespace: string, name: string) => Typed<PersistentVolumeClaim> | null;
  readonly volume: (name: string) => Typed<PersistentVolume> | null;
  readonly volumes: () => readonly Typed<PersistentVolume>[];
  /** The StorageClass of a claim. */
  readonly classOf: (claim: ClaimObject) => Typed<StorageClass> | null;
  /** The CSINode of a node, which lists the node's CSI drivers. */
  readonly csiNode: (name: string) => Typed<CSINode> | null;
  /** Null in a cluster without drivers. */
  readonly csi: () => DriverObjects | null;
  /** The nodes with pods that use this claim. */
  readonly nodesOfClaim: (namespace: string, name: string) => ReadonlySet<string>;
  readonly namespaceLabels: (namespace: string) => Labels;
  readonly namespaces: () => readonly string[];
}

export interface DriverObjects {
  readonly drivers: Lister<CSIDriver>;
  readonly capacities: Lister<CSIStorageCapacity>;
  readonly attachments: Lister<VolumeAttachment>;
}

/**
 * A node with the total resource use of its pods. The totals include pods whose binding the API does not show
 * yet.
 */
export interface NodeView {
  readonly facts: NodeFacts;
  readonly podCount: number;
  readonly requested: Amounts;
  readonly expected: Amounts;
  readonly hostPorts: readonly HostPort[];
  /** The number of pods that use each claim, by `NAMESPACE/NAME`. */
  readonly claims: ReadonlyMap<string, number>;
}

/**
 * Pods with equal namespace, owner, labels and affinity. A rule about other pods, such as anti-affinity,
 * gives the same result for all pods of a group, so it is checked once per group.
 */
export interface PodGroup {
  readonly namespace: string;
  readonly owner: string;
  readonly labels: Labels;
  readonly isTerminating: boolean;
  readonly affinity: Affinity;
  /** The number of pods on each node that has any. */
  readonly countByNode: ReadonlyMap<string, number>;
}
