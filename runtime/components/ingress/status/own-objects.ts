/** Plans the addon's own objects: its two classes, and its Services. Pure. */
import { noExemptRoutes } from '../../../base/previous-version.ts';
import { resources } from '../../../kubernetes/client/object-ref.ts';
import type { Write } from '../../../kubernetes/client/writes.ts';
import {
  className,
  controllerName,
  defaultClassAnnotation,
  ingressResources,
  ingressService,
  isDefaultClass,
} from '../../ingress-api/classes.ts';
import { gatewayGroup, gatewayResources } from '../../ingress-api/gateway-api.ts';
import type { ClusterView } from './addresses.ts';
import { labels, planServices } from './own-services.ts';

export const serviceRef = { ...resources.services, ...ingressService };

export function planOwnObjects(view: ClusterView, hasGatewayApi: boolean): readonly Write[] {
  return [...planIngressClass(view), ...(hasGatewayApi ? planGatewayClass(view) : []), ...planServices(view)];
}

/** The class is the default unless another one is. A user who sets the annotation to "false" keeps that. */
function planIngressClass({ objects: { ingressClasses } }: ClusterView): readonly Write[] {
  const of = ingressResources.ingressClasses;
  const own = ingressClasses.find(({ metadata }) => metadata.name === className);
  const isDefault = !ingressClasses.some((one) => one !== own && isDefaultClass(one));
  if (own === undefined) {
    const metadata = {
      name: className,
      labels,
      annotations: { ...noExemptRoutes, ...(isDefault && { [defaultClassAnnotation]: 'true' }) },
    };
    return [
      {
        kind: 'create',
        of,
        object: {
          kind: 'IngressClass',
          apiVersion: 'networking.k8s.io/v1',
          metadata,
          spec: { controller: controllerName },
        },
      },
    ];
  }
  if (own.metadata.annotations?.[defaultClassAnnotation] === 'false' || isDefaultClass(own) === isDefault)
    return [];
  const body = { metadata: { annotations: { [defaultClassAnnotation]: isDefault ? 'true' : null } } };
  return [{ kind: 'patch', ref: { ...of, namespace: '', name: className }, patch: { kind: 'merge', body } }];
}

function planGatewayClass({ objects }: ClusterView): readonly Write[] {
  if (objects.gatewayClasses.some(({ metadata }) => metadata.name === className)) return [];
  const object = {
    kind: 'GatewayClass',
    apiVersion: `${gatewayGroup}/v1`,
    metadata: { name: className, labels },
    spec: { controllerName },
  };
  return [{ kind: 'create', of: gatewayResources.gatewayClasses, object }];
}
