/**
 * Reads and writes the number of replicas as a `Scale` of `autoscaling/v1`, which has the same form for all
 * kinds with replicas. (pkg/registry/apps/deployment/storage/storage.go) Pure.
 */

import { checkMetadata } from '../../api/objects/metadata-rules.ts';
import { dnsSubdomain } from '../../api/objects/name-rules.ts';
import type { ApiObject, ObjectMetadata } from '../../api/objects/object-bytes.ts';
import { numberAt, objectAt, textEntriesAt } from '../../api/objects/read-path.ts';
import { withoutUndefined } from '../../api/schemas/protobuf/json-value.ts';
import { conflict, invalid } from '../../api/status.ts';
import { checkNotNegative } from './meta/field-checks.ts';
import { formatSelector } from './meta/selection.ts';

const resources: Readonly<Record<string, { readonly group: string; readonly resource: string }>> = {
  Deployment: { group: 'apps', resource: 'deployments/scale' },
  ReplicaSet: { group: 'apps', resource: 'replicasets/scale' },
  StatefulSet: { group: 'apps', resource: 'statefulsets/scale' },
  ReplicationController: { group: '', resource: 'replicationcontrollers/scale' },
};

export function scaleOf(object: ApiObject): ApiObject {
  const replicas = numberAt(object, 'spec', 'replicas');
  const spec = replicas === 0 ? {} : { replicas };
  return makeScale(object, spec, numberAt(object, 'status', 'replicas'), selectorOf(object));
}

/** @param replicas the current number, for the status */
export function makeScale(
  { metadata }: ApiObject,
  spec: object,
  replicas: number,
  selector: string,
): ApiObject {
  const { name, namespace, uid, resourceVersion, creationTimestamp } = metadata;
  const known = { name, namespace, uid, resourceVersion, creationTimestamp };
  return {
    kind: 'Scale',
    apiVersion: 'autoscaling/v1',
    metadata: withoutUndefined(known) as ObjectMetadata,
    spec,
    status: { replicas, ...(selector === '' ? {} : { selector }) },
  };
}

/** Returns the object with the replicas and the resource version of the scale. @throws ApiError */
export function withScale(object: ApiObject, scale: ApiObject): ApiObject {
  const name = object.metadata.name ?? '';
  const replicas = numberAt(scale, 'spec', 'replicas');
  const errors = [
    ...checkMetadata(scale.metadata, { isNamespaced: true, name: dnsSubdomain }),
    ...checkNotNegative(replicas, 'spec.replicas'),
  ];
  if (errors.length > 0) throw invalid({ group: 'autoscaling', kind: 'Scale' }, name, errors);
  const { uid = '', resourceVersion } = scale.metadata;
  if (uid !== '' && uid !== object.metadata.uid) {
    const why = `Precondition failed: UID in precondition: ${uid}, UID in object meta: ${object.metadata.uid}`;
    throw conflict(resources[object.kind] ?? { group: '', resource: object.kind }, name, why);
  }
  const { resourceVersion: _, ...metadata } = object.metadata;
  return {
    ...object,
    // Without a resource version, the write applies to any version.
    metadata: { ...metadata, ...(resourceVersion === undefined ? {} : { resourceVersion }) },
    spec: { ...objectAt(object, 'spec'), replicas },
  };
}

function selectorOf(object: ApiObject): string {
  // The selector of a replication controller is a plain map of labels.
  if (object.kind !== 'ReplicationController') return formatSelector(objectAt(object, 'spec', 'selector'));
  const matchLabels = Object.fromEntries(textEntriesAt(object, 'spec', 'selector'));
  return formatSelector({ matchLabels });
}
