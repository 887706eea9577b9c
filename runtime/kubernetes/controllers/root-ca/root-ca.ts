/**
 * Writes the CA certificate of the API server into a ConfigMap in every namespace, so that pods can verify
 * the server. (pkg/controller/certificates/rootcacertpublisher)
 */
import type { ApiObject, ObjectLike } from '../../api/objects/object-bytes.ts';
import type { ConfigMap } from '../../api/schemas/generated/types/api-core-v1.ts';
import type { ControllerContext } from '../../client/controller-context.ts';
import { runWriter } from '../../client/machinery/controller.ts';
import { keyOf, resources } from '../../client/object-ref.ts';
import type { Write } from '../../client/writes.ts';
import { isActive } from '../namespaces/namespace-keys.ts';

export interface ObservedRootCa {
  /** null if it was deleted */
  readonly namespace: ApiObject | null;
  readonly configMap: ObjectLike<ConfigMap> | null;
  /** In PEM. */
  readonly certificate: string;
}

const name = 'kube-root-ca.crt';
const descriptionKey = 'kubernetes.io/description';
const description =
  'Contains a CA bundle that can be used to verify the kube-apiserver when using internal endpoints such as the internal service IP or kubernetes.default.svc. No other usage is guaranteed across distributions of Kubernetes clusters.';

export function planRootCa({ namespace, configMap, certificate }: ObservedRootCa): readonly Write[] {
  if (namespace === null || !isActive(namespace)) return [];
  const annotations = { [descriptionKey]: description };
  const data = { 'ca.crt': certificate };
  if (configMap === null) {
    const metadata = { name, namespace: namespace.metadata.name as string, annotations };
    const object = { kind: 'ConfigMap', apiVersion: 'v1', metadata, data };
    return [{ kind: 'create', of: resources.configMaps, object }];
  }
  const { metadata } = configMap;
  const known = configMap.data ?? {};
  const isSame = Object.keys(known).length === 1 && known['ca.crt'] === certificate;
  if (isSame && metadata.annotations?.[descriptionKey]) return [];
  const next = { ...metadata, annotations: { ...metadata.annotations, ...annotations } };
  return [{ kind: 'update', of: resources.configMaps, object: { ...configMap, metadata: next, data } }];
}

/** Check again at this interval, because the CA can be replaced while the cluster runs. */
const lookAgainMilliseconds = 30_000;

/** @param certificate returns the CAs that are valid now, in PEM */
export function runRootCa(context: ControllerContext, certificate: () => string): void {
  const client = context.clientOf('root-ca-cert-publisher');
  const namespaces = context.informers.of(resources.namespaces);
  const configMaps = context.informers.of(resources.configMaps, { fieldSelector: `metadata.name=${name}` });
  runWriter(context, client, {
    name: 'root CA',
    sources: [namespaces, { informer: configMaps, keysOf: ({ metadata }) => [metadata.namespace ?? ''] }],
    observe: (key): ObservedRootCa => ({
      namespace: namespaces.lister.byKey(key),
      configMap: configMaps.lister.get(key, name),
      certificate: certificate(),
    }),
    plan: planRootCa,
    regularly: {
      keys: () => namespaces.lister.all().map(keyOf),
      everyMilliseconds: lookAgainMilliseconds,
    },
  });
}
