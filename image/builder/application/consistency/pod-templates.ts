/** Reads the pod of a workload, and keeps the path of each part for messages. Pure. */

import type { ParsedManifest } from '../../../../runtime/components/manifests/read/parse/parse-manifests.ts';
import {
  booleanAt,
  listAt,
  objectAt,
  stringAt,
} from '../../../../runtime/kubernetes/api/objects/read-path.ts';
import { replicasOf } from '../../../../runtime/kubernetes/controllers/writers/claim-use.ts';
import { canRunOn } from '../pod-platform.ts';

/** A value in an object, with the path that leads to it. */
export interface Part {
  readonly value: unknown;
  readonly path: readonly string[];
}

export interface PodTemplate {
  readonly manifest: ParsedManifest;
  readonly metadata: Part;
  readonly spec: Part;
  readonly containers: readonly Part[];
  /** Claims, and the other volumes that a container mounts. */
  readonly volumes: readonly Part[];
  /** False without replicas, while suspended, and for another operating system. Such a pod needs nothing. */
  readonly runs: boolean;
}

const withTemplate = ['Deployment', 'StatefulSet', 'DaemonSet', 'ReplicaSet', 'ReplicationController', 'Job'];
const templatePaths = new Map<string, readonly string[]>([
  ['Pod', []],
  ['CronJob', ['spec', 'jobTemplate', 'spec', 'template']],
  ...withTemplate.map((kind) => [kind, ['spec', 'template']] as const),
]);

export function podTemplateOf(manifest: ParsedManifest): PodTemplate | null {
  const { object } = manifest;
  const path = templatePaths.get(object.kind);
  if (path === undefined) return null;
  const spec = partAt(rootOf(manifest), ...path, 'spec');
  const containers = [...itemsAt(spec, 'initContainers'), ...itemsAt(spec, 'containers')];
  const mounted = new Set(
    containers.flatMap(({ value }) => listAt(value, 'volumeMounts')).map((one) => stringAt(one, 'name')),
  );
  const volumes = itemsAt(spec, 'volumes').filter(
    ({ value }) => mounted.has(stringAt(value, 'name')) || 'persistentVolumeClaim' in objectAt(value),
  );
  const runs =
    replicasOf(object) > 0 &&
    !booleanAt(object, 'spec', 'suspend') &&
    canRunOn(spec.value, ['amd64', 'arm64']);
  return {
    manifest,
    metadata: partAt(rootOf(manifest), ...path, 'metadata'),
    spec,
    containers,
    volumes,
    runs,
  };
}

export function rootOf({ object }: ParsedManifest): Part {
  return { value: object, path: [] };
}

/** The value is an empty object if the path leads to none. */
export function partAt({ value, path }: Part, ...steps: readonly string[]): Part {
  return { value: objectAt(value, ...steps), path: [...path, ...steps] };
}

export function itemsAt({ value, path }: Part, ...steps: readonly string[]): readonly Part[] {
  return listAt(value, ...steps).map((item, index) => ({
    value: item,
    path: [...path, ...steps, `${index}`],
  }));
}
