/** Reads which devices with names a pod asks for, and which a Node has (docs/devices.md). Pure. */
import { deviceResourcePrefix } from '../../config/devices-schema.ts';
import { listAt, objectAt } from './objects/read-path.ts';

export function devicesOfPod(spec: unknown): readonly string[] {
  const containers = [...listAt(spec, 'initContainers'), ...listAt(spec, 'containers')];
  return [...new Set(containers.flatMap(devicesOfContainer))];
}

export function devicesOfContainer(container: unknown): readonly string[] {
  return [...amountsIn(objectAt(container, 'resources', 'limits'))].flatMap(([name, amount]) =>
    amount > 0 ? name : [],
  );
}

/** A device that is not plugged in has the amount 0. It is absent while the node does not know. */
export function devicesOfNode(node: unknown): ReadonlyMap<string, number> {
  return amountsIn(objectAt(node, 'status', 'allocatable'));
}

function amountsIn(resources: object): ReadonlyMap<string, number> {
  return new Map(
    Object.entries(resources)
      .filter(([resource]) => resource.startsWith(deviceResourcePrefix))
      .map(([resource, amount]) => [
        resource.slice(deviceResourcePrefix.length),
        Number.parseFloat(String(amount)),
      ]),
  );
}
