/** Finds the objects that an object or a setting names. Pure. */

import { listAt, objectAt, stringAt } from '../../../kubernetes/api/objects/read-path.ts';
import { podReferences } from '../../../kubernetes/apiserver/authorization/pod-references.ts';
import { secretNameIn } from '../../alerts/declaration.ts';
import { annotationOf } from './annotations.ts';
import type { AnyObject } from './edit-object.ts';

export interface Reference {
  /** As `titleOf` names the object. */
  readonly title: string;
  /** A key that the Secret or ConfigMap must have. */
  readonly key?: string;
}

/** The fields that have the name of an object, with its kind. */
const nameFields = new Map(
  Object.entries({
    secretName: 'Secret',
    serviceName: 'Service',
    serviceAccount: 'ServiceAccount',
    volumeName: 'PersistentVolume',
    storageClassName: 'StorageClass',
    priorityClassName: 'PriorityClass',
    runtimeClassName: 'RuntimeClass',
    ingressClassName: 'IngressClass',
    gatewayClassName: 'GatewayClass',
  }),
);
/** The fields that have maps with a `name`, with the kind that applies if a map names none. */
const mapFields = new Map(
  Object.entries({
    secret: 'Secret',
    secretRef: 'Secret',
    secretKeyRef: 'Secret',
    imagePullSecrets: 'Secret',
    certificateRefs: 'Secret',
    configMap: 'ConfigMap',
    configMapRef: 'ConfigMap',
    configMapKeyRef: 'ConfigMap',
    caCertificateRefs: 'ConfigMap',
    service: 'Service',
    backendRef: 'Service',
    backendRefs: 'Service',
    parentRefs: 'Gateway',
    roleRef: 'Role',
  }),
);
const hasNoNamespace = /^(Cluster.+|.+Class|PersistentVolume|Namespace)$/;

/** Such as `Secret shop/till`. The namespace `default` is left out. */
export function titleOf({
  kind,
  metadata: { namespace, name },
}: Pick<AnyObject, 'kind' | 'metadata'>): string {
  return `${kind} ${!namespace || namespace === 'default' || hasNoNamespace.test(kind) ? '' : `${namespace}/`}${name}`;
}

/** Searches all fields, so that it also finds the pods and references in custom resources. */
export function referencesOf(object: AnyObject): readonly Reference[] {
  const found: Reference[] = [];
  const add = (kind: string, name: string, namespace = '', key = ''): void => {
    const metadata = { name, namespace: namespace || object.metadata.namespace || '' };
    if (name !== '') found.push({ title: titleOf({ kind, metadata }), ...(key && { key }) });
  };
  walk(object, '', (field, value) => {
    if (typeof value === 'string' && nameFields.has(field)) add(nameFields.get(field)!, value);
    if (mapFields.has(field)) {
      const name = stringAt(value, 'name') || stringAt(value, 'secretName');
      const parts = objectAt(value).optional ? [null] : [value, ...listAt(value, 'items')];
      for (const part of parts)
        add(
          stringAt(value, 'kind') || mapFields.get(field)!,
          name,
          stringAt(value, 'namespace'),
          stringAt(part, 'key'),
        );
    }
    if (listAt(value, 'containers').length === 0) return;
    const { secrets, claims, serviceAccount } = podReferences({ ...object, spec: objectAt(value) });
    for (const name of secrets) add('Secret', name);
    for (const name of claims) add('PersistentVolumeClaim', name);
    add('ServiceAccount', serviceAccount);
  });
  for (const annotation of Object.keys(objectAt(object, 'metadata', 'annotations'))) {
    const [name = '', namespace] = annotationOf(object, annotation).split('/').reverse();
    if (annotation.endsWith('-secret')) add('Secret', name, namespace);
  }
  return found;
}

/** Settings name Secrets in `kube-system`. */
export function referencesOfSetting(key: string, setting: unknown): readonly Reference[] {
  const names: string[] = [];
  walk(
    key === 'addons.backup' && objectAt(setting).repository
      ? { credentials: 'backup', ...objectAt(setting) }
      : setting,
    '',
    (field, value) => {
      if (typeof value === 'string')
        names.push(/^(login|credentials|\w+Secret)$/.test(field) ? value : (secretNameIn(value) ?? ''));
    },
  );
  return names.filter(Boolean).map((name) => ({ title: `Secret kube-system/${name}` }));
}

/** The items of a list count as values of the list's field. */
function walk(value: unknown, field: string, visit: (field: string, value: unknown) => void): void {
  if (Array.isArray(value)) for (const item of value) walk(item, field, visit);
  else {
    visit(field, value);
    for (const [key, one] of Object.entries(objectAt(value))) walk(one, key, visit);
  }
}
