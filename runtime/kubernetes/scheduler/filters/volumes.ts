/**
 * Restricts a pod to the nodes that can reach its volumes. For an unbound claim, the node must be able to get
 * a volume. `controllers/volumes/plan-binding.ts` binds such a claim once the node is chosen.
 * (pkg/scheduler/framework/plugins/volumebinding) Pure.
 */

import type { ApiObject, ClaimObject } from '../../api/objects/object-bytes.ts';
import { isDeleted } from '../../api/objects/object-state.ts';
import { keyOf, splitKey } from '../../client/object-ref.ts';
import { isExclusiveDisk, isExternal, selectedNodeOf } from '../../controllers/volumes/external-volumes.ts';
import { noProvisioner, reaches, volumesFor, waitsForPod } from '../../controllers/volumes/find-volume.ts';
import { explainGate, revisionIn } from '../../controllers/volumes/handover-gate.ts';
import { localProvisioner } from '../../controllers/volumes/local-class.ts';
import { isLost } from '../../controllers/volumes/local-state.ts';
import { recordOf } from '../../controllers/volumes/replicated-class.ts';
import { awaitedNodesOf, isSwitching } from '../../controllers/volumes/restore-marks.ts';
import { writtenClaims } from '../../controllers/writers/claim-use.ts';
import type { PodFacts } from '../cluster/pod-facts.ts';
import type { Snapshot } from '../cluster/snapshot.ts';
import { labelAt } from '../rules/label-rules.ts';
import { type Filter, fits, type NodeTest } from './filter.ts';

const isElsewhere = ["node(s) didn't match PersistentVolume's node affinity"];
const isTaken = ['node(s) cannot mount a replicated volume that a pod on another node has'];
const isDiskTaken = ['node(s) cannot mount a ReadWriteOnce disk that a pod on another node has'];
const isUnbound = ['pod has unbound immediate PersistentVolumeClaims'];
const hasNoVolume = ["node(s) didn't find available persistent volumes to bind"];

export const volumes: Filter = {
  helpedBy: ['claim', 'podRemoved'],
  prepare: (pod, cluster) => {
    const { namespace, claims } = pod;
    if (claims.length === 0) return null;
    const keys = claims.map((name) => keyOf({ metadata: { namespace, name } }));
    const tests = [
      ...claims.flatMap((name) => [testClaim(cluster, namespace, name), testGate(cluster, pod, name)]),
      testSupply(cluster, keys),
    ];
    return (node) => tests.map((test) => test(node)).find((reasons) => reasons.length > 0) ?? fits;
  },
};

function testGate(cluster: Snapshot, { namespace, labels, spec }: PodFacts, name: string): NodeTest {
  const clause = explainGate(cluster.claim(namespace, name), revisionIn(labels));
  const writes =
    clause !== null &&
    writtenClaims({ kind: 'Pod', metadata: { namespace }, spec }).includes(`${namespace}/${name}`);
  return () => (writes ? [`persistentvolumeclaim "${name}" ${clause}`] : fits);
}

function testClaim(cluster: Snapshot, namespace: string, name: string): NodeTest {
  const claim = cluster.claim(namespace, name);
  if (claim === null) return () => [`persistentvolumeclaim "${name}" not found`];
  if (isDeleted(claim)) return () => [`persistentvolumeclaim "${name}" is being deleted`];
  if (awaitedNodesOf(claim) > 0)
    return () => [`persistentvolumeclaim "${name}" is restored when the other machines have joined`];
  if (isSwitching(claim)) return () => [`persistentvolumeclaim "${name}" is getting a new volume`];
  const volumeName = claim.spec?.volumeName ?? '';
  if (volumeName === '') return testUnbound(cluster, claim, cluster.nodesOfClaim(namespace, name));
  const volume = cluster.volume(volumeName);
  if (volume === null) return () => [`persistentvolume "${volumeName}" not found`];
  if (isLost(volume)) return () => [`the data of persistentvolumeclaim "${name}" is lost`];
  // These volumes have one writer. Elsewhere, the new pod of a rolling update would wait for ever.
  const isDisk = isExclusiveDisk(volume);
  const users = recordOf(volume) === null && !isDisk ? new Set() : cluster.nodesOfClaim(namespace, name);
  return ({ facts }) => {
    if (!reaches(facts, volume)) return isElsewhere;
    if (users.size === 0 || users.has(facts.name)) return fits;
    return isDisk ? isDiskTaken : isTaken;
  };
}

/** @param nodes the nodes of other pods that use the claim. The claim gets its volume there. */
function testUnbound(cluster: Snapshot, claim: ClaimObject, nodes: ReadonlySet<string>): NodeTest {
  const storageClass = cluster.classOf(claim);
  const { provisioner, allowedTopologies } = storageClass ?? {};
  const needsPod =
    provisioner === localProvisioner
      ? volumesFor(claim, cluster.volumes()).length === 0
      : waitsForPod(storageClass);
  if (!needsPod) return () => isUnbound;
  const selected = isExternal(provisioner ?? '') ? selectedNodeOf(claim) : '';
  // The provisioner may be making the volume there already.
  if (cluster.node(selected) !== null) return ({ facts }) => (facts.name === selected ? fits : hasNoVolume);
  const terms = allowedTopologies ?? [];
  return ({ facts: { name, labels } }) => {
    if (nodes.size > 0) return nodes.has(name) ? fits : isElsewhere;
    const isAllowed = terms.some(({ matchLabelExpressions = [] }) =>
      matchLabelExpressions.every(({ key, values }) => values.includes(labelAt(labels, key) ?? '')),
    );
    return isAllowed || terms.length === 0 ? fits : hasNoVolume;
  };
}

/**
 * Checks that the node has a free volume for each claim without a provisioner. The unbound claims of the pods
 * on the node count too, so that two pods never wait for the same volume.
 */
function testSupply(cluster: Snapshot, keys: readonly string[]): NodeTest {
  const known = new Map<string, readonly ApiObject[] | null>();
  const choicesOf = (key: string): readonly ApiObject[] | null => {
    if (!known.has(key)) known.set(key, volumesToChoose(cluster, key));
    return known.get(key) ?? null;
  };
  if (keys.every((key) => choicesOf(key) === null)) return () => fits;
  return ({ facts, claims }) => {
    const taken = new Set<ApiObject>();
    for (const key of new Set([...claims.keys(), ...keys])) {
      const choices = choicesOf(key);
      const volume = choices?.find((one) => !taken.has(one) && reaches(facts, one));
      if (volume !== undefined) taken.add(volume);
      else if (choices !== null && keys.includes(key)) return hasNoVolume;
    }
    return fits;
  };
}

/** Returns null if the claim is bound, or if a provisioner can make a volume for it. */
function volumesToChoose(cluster: Snapshot, key: string): readonly ApiObject[] | null {
  const { namespace, name } = splitKey(key);
  const claim = cluster.claim(namespace, name);
  if (claim === null || claim.spec?.volumeName) return null;
  const hasProvisioner = cluster.classOf(claim)?.provisioner !== noProvisioner;
  return hasProvisioner ? null : volumesFor(claim, cluster.volumes());
}
