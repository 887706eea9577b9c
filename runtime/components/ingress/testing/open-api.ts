/** A real API server for the ingress's objects. */
import type { Test } from 'tap';
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { refIn } from '../../../kubernetes/client/object-ref.ts';
import { until } from '../../../testing/until.ts';
import { gatewayGroup } from '../../ingress-api/gateway-api.ts';
import { openTestSite } from '../../testing/test-site.ts';

/** Traefik needs the last three. */
const gatewayKinds = [
  'GatewayClass',
  'Gateway',
  'HTTPRoute',
  'ReferenceGrant',
  'GRPCRoute',
  'TLSRoute',
  'BackendTLSPolicy',
];

export async function openApi(t: Test) {
  const cluster = await openTestSite(t, { namespaces: ['default', 'kube-system'] });
  /** Waits until the API serves each kind. */
  const create = async (...objects: readonly ApiObject[]): Promise<void> => {
    for (const object of objects)
      await until(`the ${object.kind} is created`, () => cluster.client.create(refOf(object), object), 20);
  };
  return { ...cluster, create, defineGatewayApi: () => create(...gatewayKinds.map(definitionOf)) };
}

export function refOf({ apiVersion, kind, metadata }: ApiObject) {
  const [version = '', group = ''] = apiVersion.split('/').reverse();
  return refIn({ group, version, resource: pluralOf(kind) }, metadata);
}

function pluralOf(kind: string): string {
  return `${kind.toLowerCase().replace(/s$/, 'se').replace(/cy$/, 'cie')}s`;
}

/** Debian has no package with the official definitions. This one accepts all fields, and has no defaults. */
export function definitionOf(kind: string): ApiObject {
  const plural = pluralOf(kind);
  const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } };
  return {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: {
      name: `${plural}.${gatewayGroup}`,
      annotations: {
        'api-approved.kubernetes.io': 'unapproved, for tests',
        [`${gatewayGroup}/bundle-version`]: 'v1.6.1',
      },
    },
    spec: {
      group: gatewayGroup,
      names: { kind, plural },
      scope: kind === 'GatewayClass' ? 'Cluster' : 'Namespaced',
      versions: ['v1', 'v1beta1'].map((name) => ({
        name,
        served: true,
        storage: name === 'v1',
        schema,
        subresources: { status: {} },
      })),
    },
  };
}
