/**
 * Keeps the snapshot of the cluster up to date. Each change of a pod changes only the sums of its node and
 * of its group, so a decision never has to go through all pods.
 */

import { isDeepStrictEqual } from 'node:util';
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import type {
  PersistentVolume,
  PersistentVolumeClaim,
  Service,
} from '../../api/schemas/generated/types/api-core-v1.ts';
import type { CSINode, StorageClass } from '../../api/schemas/generated/types/api-storage-v1.ts';
import type { HostPort } from '../../apiserver/kinds/core/pods/host-ports.ts';
import type { Lister } from '../../client/machinery/object-index.ts';
import { type NodeFacts, nodeFacts } from './node-facts.ts';
import type { PodFacts } from './pod-facts.ts';
import { podGroups } from './pod-groups.ts';
import type { NodeView, Snapshot } from './snapshot.ts';

export type ClusterState = ReturnType<typeof clusterState>;

interface NodeRecord {
  /** Null while there are pods on the node, but no Node object. */
  facts: NodeFacts | null;
  podCount: number;
  readonly requested: Map<string, number>;
  readonly expected: Map<string, number>;
  readonly claims: Map<string, number>;
  hostPorts: readonly HostPort[];
}

interface Placed {
  readonly pod: PodFacts;
  readonly nodeName: string;
}

/** @param listers the objects that the snapshot reads directly from the informers */
export function clusterState(listers: {
  readonly namespaces: Lister;
  readonly services: Lister<Service>;
  readonly claims: Lister<PersistentVolumeClaim>;
  readonly volumes: Lister<PersistentVolume>;
  readonly classes: Lister<StorageClass>;
  readonly csiNodes: Lister<CSINode>;
  readonly csi?: Snapshot['csi'];
}) {
  const nodes = new Map<string, NodeRecord>();
  const pods = new Map<string, Placed>();
  const groups = podGroups();
  const claimUsers = new Map<string, Map<string, string>>();
  const imageCounts = new Map<string, number>();
  /** The nodes that have a Node object. Null if this list must be built again. */
  let known: readonly NodeView[] | null = null;

  const recordOf = (name: string): NodeRecord => {
    const record = nodes.get(name) ?? newRecord();
    nodes.set(name, record);
    return record;
  };
  const setFacts = (name: string, facts: NodeFacts | null): void => {
    const record = recordOf(name);
    for (const image of record.facts?.images.keys() ?? []) change(imageCounts, image, -1);
    for (const image of facts?.images.keys() ?? []) change(imageCounts, image, 1);
    if ((record.facts === null) !== (facts === null)) known = null;
    record.facts = facts;
    if (facts === null && record.podCount === 0) nodes.delete(name);
  };
  const removePod = (uid: string): boolean => {
    const placed = pods.get(uid);
    if (placed === undefined) return false;
    pods.delete(uid);
    for (const name of placed.pod.claims) {
      const key = `${placed.pod.namespace}/${name}`;
      claimUsers.get(key)?.delete(uid);
      if (claimUsers.get(key)?.size === 0) claimUsers.delete(key);
    }
    groups.remove(placed.pod, placed.nodeName);
    const record = recordOf(placed.nodeName);
    count(record, placed.pod, -1);
    if (record.facts === null && record.podCount === 0) nodes.delete(placed.nodeName);
    return true;
  };
  return {
    /** @returns whether anything changed that matters to pods */
    putNode: (object: ApiObject) => {
      const facts = nodeFacts(object);
      const before = nodes.get(facts.name)?.facts ?? null;
      if (isDeepStrictEqual(before, facts)) return false;
      setFacts(facts.name, facts);
      return true;
    },
    removeNode: (name: string) => setFacts(name, null),
    /**
     * Adds a pod to the totals of this node, and removes it from the totals of its previous node.
     * @returns whether anything changed that matters to other pods
     */
    putPod: (pod: PodFacts, nodeName: string) => {
      const before = pods.get(pod.uid);
      const isSame =
        before?.nodeName === nodeName &&
        groups.areSame(before.pod, pod) &&
        isDeepStrictEqual(before.pod.requests, pod.requests);
      if (isSame) return false;
      removePod(pod.uid);
      pods.set(pod.uid, { pod, nodeName });
      for (const name of pod.claims) {
        const key = `${pod.namespace}/${name}`;
        claimUsers.set(key, (claimUsers.get(key) ?? new Map<string, string>()).set(pod.uid, nodeName));
      }
      groups.add(pod, nodeName);
      count(recordOf(nodeName), pod, 1);
      return true;
    },
    /** @returns whether the pod was counted */
    removePod,
    hasPod: (uid: string) => pods.has(uid),
    /** The pods with a lower priority, by the names of their nodes. */
    podsBelow: (priority: number): ReadonlyMap<string, readonly PodFacts[]> => {
      const found = new Map<string, PodFacts[]>();
      for (const { pod, nodeName } of pods.values()) {
        if (pod.priority >= priority) continue;
        const onNode = found.get(nodeName);
        if (onNode === undefined) found.set(nodeName, [pod]);
        else onNode.push(pod);
      }
      return found;
    },
    /** Always shows the current state. */
    snapshot: {
      get nodes() {
        known ??= [...nodes.values()].filter(hasFacts);
        return known;
      },
      node: (name) => {
        const record = nodes.get(name);
        return record !== undefined && hasFacts(record) ? record : null;
      },
      groupsIn: groups.inNamespace,
      groupsWithAffinity: groups.withAffinity,
      nodesWithImage: (name) => imageCounts.get(name) ?? 0,
      servicesIn: listers.services.inNamespace,
      claim: (namespace, name) => listers.claims.get(namespace, name),
      volume: (name) => listers.volumes.get('', name),
      volumes: listers.volumes.all,
      classOf: (claim) => listers.classes.get('', claim.spec?.storageClassName ?? ''),
      csiNode: (name) => listers.csiNodes.get('', name),
      csi: listers.csi ?? (() => null),
      nodesOfClaim: (namespace, name) => new Set(claimUsers.get(`${namespace}/${name}`)?.values()),
      namespaceLabels: (name) => listers.namespaces.get('', name)?.metadata?.labels ?? {},
      namespaces: () => listers.namespaces.all().map(({ metadata }) => metadata.name ?? ''),
    } satisfies Snapshot,
  };
}

function newRecord(): NodeRecord {
  return {
    facts: null,
    podCount: 0,
    requested: new Map(),
    expected: new Map(),
    claims: new Map(),
    hostPorts: [],
  };
}

function hasFacts(record: NodeRecord): record is NodeRecord & { facts: NodeFacts } {
  return record.facts !== null;
}

function count(record: NodeRecord, pod: PodFacts, sign: 1 | -1): void {
  record.podCount += sign;
  for (const [name, amount] of pod.requests) change(record.requested, name, sign * amount);
  for (const [name, amount] of pod.expected) change(record.expected, name, sign * amount);
  for (const name of pod.claims) change(record.claims, `${pod.namespace}/${name}`, sign);
  if (pod.hostPorts.length === 0) return;
  record.hostPorts =
    sign === 1
      ? [...record.hostPorts, ...pod.hostPorts]
      : record.hostPorts.filter((port) => !pod.hostPorts.includes(port));
}

/** Adds `amount` to the sum with this name. Deletes the sum if it becomes 0. */
function change(sums: Map<string, number>, name: string, amount: number): void {
  const sum = (sums.get(name) ?? 0) + amount;
  if (sum === 0) sums.delete(name);
  else sums.set(name, sum);
}
