/** Finds the ConfigMaps, Secrets, keys, claims and ServiceAccounts that a pod needs and lacks. Pure. */
import { oncePerObject } from '../../../../runtime/base/once-per-object.ts';
import { wantedSecrets } from '../../../../runtime/components/certificates/wanted-secrets.ts';
import { keepAnnotation } from '../../../../runtime/components/manifests/plan/kept-fields.ts';
import type { ParsedManifest } from '../../../../runtime/components/manifests/read/parse/parse-manifests.ts';
import type { ApiObject } from '../../../../runtime/kubernetes/api/objects/object-bytes.ts';
import {
  booleanAt,
  isSet,
  listAt,
  objectAt,
  stringAt,
} from '../../../../runtime/kubernetes/api/objects/read-path.ts';
import {
  type Application,
  chooseAmong,
  type Finding,
  isDeclaredExternal,
  namespaceOf,
} from './application.ts';
import { itemsAt, type Part, type PodTemplate, partAt } from './pod-templates.ts';

type Source = readonly [kind: 'ConfigMap' | 'Secret', reference: Part, nameField?: string];

export function checkPodReferences(application: Application): readonly Finding[] {
  const isMade = madeByCluster(application);
  return application.pods
    .filter(({ runs }) => runs)
    .flatMap((pod) => {
      const { manifest, spec } = pod;
      const requireObject = (kind: string, { value, path }: Part, field: string): readonly Finding[] => {
        const name = stringAt(value, field);
        return isMade(kind, namespaceOf(manifest), name)
          ? []
          : application.requireObject({ manifest, path: [...path, field], kind, name });
      };
      // A StatefulSet's template replaces the volume of the same name.
      const replaced = new Set(claimTemplatesOf(manifest));
      return [
        ...sourcesOf(pod).flatMap(([kind, reference, field = 'name']) => [
          ...requireObject(kind, reference, field),
          ...checkKeys(application, manifest, [kind, reference, field]),
        ]),
        ...pod.volumes
          .filter(({ value }) => !replaced.has(stringAt(value, 'name')))
          .flatMap((one) =>
            requireObject('PersistentVolumeClaim', partAt(one, 'persistentVolumeClaim'), 'claimName'),
          ),
        ...requireObject(
          'ServiceAccount',
          spec,
          isSet(spec.value, 'serviceAccountName') ? 'serviceAccountName' : 'serviceAccount',
        ),
      ];
    });
}

/** The controllers of Trivet make these objects: defaults, certificates, and the claims of StatefulSets. */
function madeByCluster(application: Application) {
  const objectsOf = (kind: string) => application.all(kind).map(({ object }) => object as ApiObject);
  const certificates = wantedSecrets({
    ingresses: objectsOf('Ingress'),
    gateways: objectsOf('Gateway'),
    hasCertManager: false,
  }).map(({ key, user }) => `Secret ${user.metadata.namespace || 'default'}/${key.split('/').at(-1)}`);
  const claims = application
    .all('StatefulSet')
    .flatMap((set) =>
      claimTemplatesOf(set).map(
        (name) => `PersistentVolumeClaim ${namespaceOf(set)}/${name}-${set.object.metadata.name}-N`,
      ),
    );
  const made = new Set([...certificates, ...claims]);
  const everywhere = ['ConfigMap kube-root-ca.crt', 'ServiceAccount default'];
  return (kind: string, namespace: string, name: string): boolean =>
    everywhere.includes(`${kind} ${name}`) ||
    (namespace === 'kube-system' && /^(trivet-|extension-apiserver-)/.test(name)) ||
    [name, name.replace(/-\d+$/, '-N')].some((one) => made.has(`${kind} ${namespace}/${one}`));
}

function claimTemplatesOf({ object }: ParsedManifest): readonly string[] {
  return listAt(object, 'spec', 'volumeClaimTemplates').map((one) => stringAt(one, 'metadata', 'name'));
}

/** A pod starts without its `imagePullSecrets`, so they are left out. */
function sourcesOf({ containers, volumes }: PodTemplate): readonly Source[] {
  const both = (parts: readonly Part[], ending: string) =>
    parts.flatMap((part): readonly Source[] => [
      ['ConfigMap', partAt(part, `configMap${ending}`)],
      ['Secret', partAt(part, `secret${ending}`)],
    ]);
  const variables = containers.flatMap((one) => itemsAt(one, 'env')).map((one) => partAt(one, 'valueFrom'));
  return [
    ...both(variables, 'KeyRef'),
    ...both(
      containers.flatMap((one) => itemsAt(one, 'envFrom')),
      'Ref',
    ),
    ...both(
      volumes.flatMap((one) => itemsAt(one, 'projected', 'sources')),
      '',
    ),
    ...volumes.flatMap((one): readonly Source[] => [
      ['ConfigMap', partAt(one, 'configMap')],
      ['Secret', partAt(one, 'secret'), 'secretName'],
    ]),
  ].filter(([, { value }]) => !booleanAt(value, 'optional'));
}

function checkKeys(
  application: Application,
  manifest: ParsedManifest,
  [kind, reference, field = 'name']: Source,
): readonly Finding[] {
  const [namespace, name] = [namespaceOf(manifest), stringAt(reference.value, field)];
  const forms = application.find(kind, namespace, name);
  const keys = forms.map(keysOf);
  // An object without keys is a placeholder that a program fills.
  if (keys.every(({ size }) => size === 0) || isDeclaredExternal(manifest, name)) return [];
  const mayGetMore =
    application.mayWrite(`${kind.toLowerCase()}s`, namespace) ||
    application.isMentioned(namespace, name) ||
    forms.some(({ object }) => isSet(object, 'metadata', 'annotations', keepAnnotation));
  return [reference, ...itemsAt(reference, 'items')].flatMap(({ value, path }) => {
    const key = stringAt(value, 'key');
    if (key === '' || keys.some((own) => own.has(key))) return [];
    const message = `the ${kind} ${name} has no key ${key}: ${chooseAmong(key, keys[0] ?? [])}`;
    return { manifest, path: [...path, 'key'], message, isCertain: !mayGetMore };
  });
}

const keysOf = oncePerObject(
  ({ object }: ParsedManifest): ReadonlySet<string> =>
    new Set(['data', 'stringData', 'binaryData'].flatMap((field) => Object.keys(objectAt(object, field)))),
);
