/**
 * Finds the objects that a pod or a volume refers to. The node needs to read these objects.
 * (pkg/api/v1/pod/util.go, pkg/api/v1/persistentvolume/util.go) Pure.
 */
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import { isSet, listAt, objectAt, stringAt } from '../../api/objects/read-path.ts';

export interface PodReferences {
  readonly secrets: readonly string[];
  readonly configMaps: readonly string[];
  readonly claims: readonly string[];
  /** '' for none. */
  readonly serviceAccount: string;
}

/** Paths of Secret names in an item of a pod's `volumes`. */
const volumeSecrets: readonly (readonly string[])[] = [
  ['azureFile', 'secretName'],
  ['cephfs', 'secretRef', 'name'],
  ['cinder', 'secretRef', 'name'],
  ['flexVolume', 'secretRef', 'name'],
  ['rbd', 'secretRef', 'name'],
  ['secret', 'secretName'],
  ['scaleIO', 'secretRef', 'name'],
  ['iscsi', 'secretRef', 'name'],
  ['storageos', 'secretRef', 'name'],
  ['csi', 'nodePublishSecretRef', 'name'],
];

export function podReferences(pod: ApiObject): PodReferences {
  const podName = pod.metadata.name ?? '';
  const containers = ['initContainers', 'containers', 'ephemeralContainers'].flatMap((list) =>
    listAt(pod, 'spec', list),
  );
  const environment = containers.flatMap((container) => listAt(container, 'env'));
  const wholeEnvironment = containers.flatMap((container) => listAt(container, 'envFrom'));
  const volumes = listAt(pod, 'spec', 'volumes');
  const projected = volumes.flatMap((volume) => listAt(volume, 'projected', 'sources'));
  return {
    secrets: named([
      ...listAt(pod, 'spec', 'imagePullSecrets').map((one) => stringAt(one, 'name')),
      ...wholeEnvironment.map((one) => stringAt(one, 'secretRef', 'name')),
      ...environment.map((one) => stringAt(one, 'valueFrom', 'secretKeyRef', 'name')),
      ...projected.map((one) => stringAt(one, 'secret', 'name')),
      ...volumes.flatMap((volume) => volumeSecrets.map((path) => stringAt(volume, ...path))),
    ]),
    configMaps: named([
      ...wholeEnvironment.map((one) => stringAt(one, 'configMapRef', 'name')),
      ...environment.map((one) => stringAt(one, 'valueFrom', 'configMapKeyRef', 'name')),
      ...projected.map((one) => stringAt(one, 'configMap', 'name')),
      ...volumes.map((volume) => stringAt(volume, 'configMap', 'name')),
    ]),
    claims: named(
      volumes.map((volume) =>
        isSet(volume, 'ephemeral')
          ? `${podName}-${stringAt(volume, 'name')}`
          : stringAt(volume, 'persistentVolumeClaim', 'claimName'),
      ),
    ),
    serviceAccount: stringAt(pod, 'spec', 'serviceAccountName'),
  };
}

export interface SecretRef {
  readonly namespace: string;
  readonly name: string;
}

/** Paths of Secret references in a persistent volume. The node needs these Secrets to mount the volume. */
const persistentSecrets: readonly (readonly string[])[] = [
  ...['cephfs', 'cinder', 'flexVolume', 'rbd', 'scaleIO', 'iscsi', 'storageos'].map((kind) => [
    kind,
    'secretRef',
  ]),
  ...['nodePublishSecretRef', 'nodeStageSecretRef', 'nodeExpandSecretRef'].map((field) => ['csi', field]),
];

/**
 * The Secrets that a node needs to mount a persistent volume. A reference without a namespace means the
 * claim's namespace.
 */
export function volumeSecretRefs(volume: ApiObject): readonly SecretRef[] {
  const spec = objectAt(volume, 'spec');
  const own = stringAt(spec, 'claimRef', 'namespace');
  const azure = {
    name: stringAt(spec, 'azureFile', 'secretName'),
    namespace: stringAt(spec, 'azureFile', 'secretNamespace') || own,
  };
  const others = persistentSecrets.map((path) => ({
    name: stringAt(spec, ...path, 'name'),
    namespace: stringAt(spec, ...path, 'namespace') || own,
  }));
  return [azure, ...others].filter(({ name }) => name !== '');
}

function named(names: readonly string[]): readonly string[] {
  return [...new Set(names)].filter((name) => name !== '');
}
