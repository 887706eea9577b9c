/** The objects of releases for `simulated-site.ts`, where the name of an image decides what its pods do. */

import { rulesLabel } from '../../../config/release-schema.ts';
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';

const labels = (app: string) => ({ app });

export function objectOf(kind: string, name: string, more: object = {}, apiVersion = 'v1'): ApiObject {
  return { apiVersion, kind, metadata: { name }, ...more };
}

export function workloadOf(
  kind: 'Deployment' | 'StatefulSet',
  name: string,
  image: string,
  more: object = {},
): ApiObject {
  const template = { metadata: { labels: labels(name) }, spec: { containers: [{ name: 'main', image }] } };
  return objectOf(
    kind,
    name,
    { spec: { selector: { matchLabels: labels(name) }, template, ...more } },
    'apps/v1',
  );
}

/** Returns the `template` of a workload whose pods write to a claim. */
export function writerOf(name: string, image: string, claimName = 'data') {
  const containers = [{ name: 'main', image, volumeMounts: [{ name: 'data', mountPath: '/data' }] }];
  const volumes = [{ name: 'data', persistentVolumeClaim: { claimName } }];
  return { template: { metadata: { labels: labels(name) }, spec: { containers, volumes } } };
}

export function jobOf(name: string, image: string, more: object = {}): ApiObject {
  const template = { spec: { restartPolicy: 'Never', containers: [{ name: 'main', image }] } };
  return objectOf('Job', name, { spec: { backoffLimit: 0, template, ...more } }, 'batch/v1');
}

/** Defines a kind in `a.test/v1` with one required field. */
export function definitionOf(kind: string, field: string): ApiObject {
  const plural = `${kind.toLowerCase()}s`;
  const openAPIV3Schema = { type: 'object', required: [field], properties: { [field]: { type: 'string' } } };
  const versions = [{ name: 'v1', served: true, storage: true, schema: { openAPIV3Schema } }];
  const spec = { group: 'a.test', scope: 'Namespaced', names: { kind, plural }, versions };
  return objectOf('CustomResourceDefinition', `${plural}.a.test`, { spec }, 'apiextensions.k8s.io/v1');
}

/** Makes an object part of the chart `shop`, and a hook if `event` is given. */
export function inChart(object: ApiObject, event?: string): ApiObject {
  const annotations = { 'trivet/release': 'shop', ...(event && { 'helm.sh/hook': event }) };
  return { ...object, metadata: { ...object.metadata, annotations } };
}

export function rulesOf(rules: object): ApiObject {
  const metadata = { name: 'rules', labels: { [rulesLabel]: 'true' } };
  return objectOf('ConfigMap', 'rules', { metadata, data: { rules: JSON.stringify(rules) } });
}
