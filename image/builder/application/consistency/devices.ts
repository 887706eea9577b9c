/** Compares the devices that containers ask for with those that have a name (docs/devices.md). Pure. */

import {
  deviceLabel,
  deviceNamespace,
  deviceResourcePrefix,
  explainForbidden,
  type ReadDevice,
  readDeviceObject,
} from '../../../../runtime/config/devices-schema.ts';
import { devicesOfContainer } from '../../../../runtime/kubernetes/api/named-devices.ts';
import { objectAt } from '../../../../runtime/kubernetes/api/objects/read-path.ts';
import { replicasOf } from '../../../../runtime/kubernetes/controllers/writers/claim-use.ts';
import { type Application, chooseAmong, type Finding, namespaceOf } from './application.ts';
import { startsNewPodFirst } from './host-ports.ts';
import type { PodTemplate } from './pod-templates.ts';

type Verdict = Pick<Finding, 'message' | 'isCertain'>;

export function checkDevices(application: Application): readonly Finding[] {
  const defined = application
    .all('ConfigMap')
    .filter(({ object }) => deviceLabel in objectAt(object, 'metadata', 'labels'))
    .map((manifest) => ({ manifest, ...readDeviceObject(manifest.object) }));
  const ofDefinitions = defined.flatMap(({ manifest, fault }) => {
    const message =
      namespaceOf(manifest) === deviceNamespace
        ? fault
        : `a device belongs in the namespace ${deviceNamespace}`;
    return message === null ? [] : { manifest, path: [], message: `${message}.`, isCertain: true };
  });
  const byName = new Map(defined.map((one) => [one.name, one]));
  const ofPods = application.pods.flatMap((pod) =>
    pod.containers.flatMap(({ value, path }) =>
      devicesOfContainer(value).flatMap((name) => {
        const verdict = judgeUse(pod, name, byName);
        const field = [...path, 'resources', 'limits', deviceResourcePrefix + name];
        return verdict === null || !pod.runs ? [] : { manifest: pod.manifest, path: field, ...verdict };
      }),
    ),
  );
  return [...ofDefinitions, ...ofPods];
}

function judgeUse(
  { manifest }: PodTemplate,
  name: string,
  defined: ReadonlyMap<string, ReadDevice>,
): Verdict | null {
  const { definition } = defined.get(name) ?? {};
  if (definition === undefined)
    return { message: `"devices" has no ${name}: ${chooseAmong(name, defined.keys())}`, isCertain: false };
  if (definition === null) return null;
  const forbidden = explainForbidden(name, definition, namespaceOf(manifest));
  if (forbidden !== null) return { message: `${forbidden}.`, isCertain: true };
  const { object } = manifest;
  if (
    object.kind !== 'Deployment' ||
    !startsNewPodFirst(object) ||
    (definition.shares ?? 1) > replicasOf(object)
  )
    return null;
  return {
    message: `an update never finishes, because the old pod holds the device ${name}: set "strategy: { type: Recreate }".`,
    // A site can have a spare device.
    isCertain: definition.serial !== undefined,
  };
}
