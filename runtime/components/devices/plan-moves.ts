/** Finds the pods whose device is now on another machine, and the devices that no machine has. Pure. */
import { type Problem, problemOf } from '../../base/problems/problem.ts';
import type { ReadDevice } from '../../config/devices-schema.ts';
import { devicesOfNode, devicesOfPod } from '../../kubernetes/api/named-devices.ts';
import type { NodeObject, PodObject } from '../../kubernetes/api/objects/object-bytes.ts';
import { hasCondition } from '../../kubernetes/api/objects/object-state.ts';
import { controllerOf } from '../../kubernetes/client/machinery/ownership.ts';
import { isActive } from '../../kubernetes/client/machinery/pod-state.ts';
import { canMove, type ObservedPlacement } from '../../kubernetes/controllers/taints/can-move.ts';

export interface StrandedPod {
  readonly pod: PodObject;
  readonly device: string;
  /** A node that has the device now. */
  readonly holder: string;
}

/** Returns whether some node lacks a device that another one has. Otherwise no pod needs to be read. */
export function hasUnevenDevices(nodes: readonly NodeObject[]): boolean {
  return nodes.some((node) =>
    [...devicesOfNode(node)].some(([name, count]) => count === 0 && holderOf(name, nodes)),
  );
}

export function findStranded(
  pods: readonly PodObject[],
  nodes: readonly NodeObject[],
): readonly StrandedPod[] {
  const byNode = new Map(nodes.map((node) => [node.metadata.name, devicesOfNode(node)]));
  return pods.filter(isActive).flatMap((pod) => {
    const present = byNode.get(pod.spec?.nodeName ?? '');
    const device = devicesOfPod(pod.spec).find((name) => present?.get(name) === 0 && holderOf(name, nodes));
    return device === undefined ? [] : { pod, device, holder: holderOf(device, nodes)! };
  });
}

/** A DaemonSet has a pod on the other machine already, and nothing would replace a bare pod. */
export function mayFollow({ pod }: StrandedPod, placement: ObservedPlacement): boolean {
  const nodes = placement.nodes.filter(
    (node: NodeObject) => hasCondition(node, 'Ready') && !node.spec?.unschedulable,
  );
  return isReplaced(pod) && canMove(pod, { ...placement, nodes });
}

/** Returns the new pods whose volumes keep them away from the machine with their device. */
export function findUnplaced(
  pods: readonly PodObject[],
  nodes: readonly NodeObject[],
): readonly StrandedPod[] {
  return pods.filter(isActive).flatMap((pod) => {
    const isRefused = (pod.status?.conditions ?? []).some(
      (one) => one.reason === 'Unschedulable' && /PersistentVolume/.test(one.message ?? ''),
    );
    const device = isRefused ? devicesOfPod(pod.spec).find((name) => holderOf(name, nodes)) : undefined;
    return device === undefined ? [] : { pod, device, holder: holderOf(device, nodes)! };
  });
}

export function deviceProblems(
  devices: readonly ReadDevice[],
  nodes: readonly NodeObject[],
  stranded: readonly StrandedPod[],
): readonly Problem[] {
  const ofDevices = devices.flatMap(({ name, definition, fault }) => {
    if (fault !== null)
      return problemOf('DeviceInvalid', `Device ${name}`, {
        title: `The definition of the device ${name} is invalid: ${fault}.`,
        advice: 'Correct its ConfigMap in kube-system.',
      });
    if (holderOf(name, nodes) !== undefined) return [];
    return problemOf('DeviceMissing', `Device ${name}`, {
      title: `The device ${name} is not plugged into any running machine.`,
      advice: `Plug it in, or compare its definition (${[definition?.usb, definition?.serial, definition?.path].flat().filter(Boolean).join(', ')}) with the devices that are there.`,
    });
  });
  const ofPods = stranded
    .filter(({ pod }) => controllerOf(pod)?.kind !== 'DaemonSet')
    .map(({ pod, device, holder }) => {
      const node = pod.spec?.nodeName || 'the machine with its PVC';
      const why = isReplaced(pod)
        ? 'A local PVC or its rules for nodes keep it there'
        : 'No workload would replace it';
      return problemOf('DeviceElsewhere', `Device ${device}`, {
        title: `The device ${device} is plugged into ${holder}, but the pod ${pod.metadata.namespace}/${pod.metadata.name} stays on ${node}.`,
        advice: `${why}. Plug the device into ${node}, or move the PVC with "trivet volumes move".`,
      });
    });
  return [...new Map([...ofDevices, ...ofPods].map((one) => [one.key, one])).values()];
}

function isReplaced(pod: PodObject): boolean {
  return (controllerOf(pod)?.kind ?? 'DaemonSet') !== 'DaemonSet';
}

function holderOf(device: string, nodes: readonly NodeObject[]): string | undefined {
  return nodes.find((node) => hasCondition(node, 'Ready') && (devicesOfNode(node).get(device) ?? 0) > 0)
    ?.metadata.name;
}
