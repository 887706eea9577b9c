/** Plans the addon's own objects: its two classes, and the Service for its floating address. Pure. */
import { resources } from '../../../kubernetes/client/object-ref.ts';
import type { Write } from '../../../kubernetes/client/writes.ts';
import {
  className,
  controllerName,
  defaultClassAnnotation,
  ingressResources,
  ingressService,
  isDefaultClass,
  servedBeforeAnnotation,
} from '../classes.ts';
import { gatewayGroup, gatewayResources } from '../gateway-api.ts';
import { schemes, standardPorts } from '../routes/route.ts';
import type { ClusterView } from './addresses.ts';

const labels = { 'app.kubernetes.io/managed-by': 'trivet' };
export const serviceRef = { ...resources.services, ...ingressService };

export function planOwnObjects(view: ClusterView, hasGatewayApi: boolean): readonly Write[] {
  return [...planIngressClass(view), ...(hasGatewayApi ? planGatewayClass(view) : []), ...planService(view)];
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
      annotations: { [servedBeforeAnnotation]: '', ...(isDefault && { [defaultClassAnnotation]: 'true' }) },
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

function planService({ service, hasLoadBalancer, requestedAddress }: ClusterView): readonly Write[] {
  if (!hasLoadBalancer) return service === null ? [] : [{ kind: 'remove', ref: serviceRef }];
  if (service !== null) {
    if ((service.spec?.loadBalancerIP ?? '') === requestedAddress) return [];
    return [
      {
        kind: 'patch',
        ref: serviceRef,
        patch: { kind: 'merge', body: { spec: { loadBalancerIP: requestedAddress || null } } },
      },
    ];
  }
  const object = {
    kind: 'Service',
    apiVersion: 'v1',
    metadata: { ...ingressService, labels, annotations: { 'trivet/served-by-host': 'true' } },
    spec: {
      type: 'LoadBalancer',
      loadBalancerClass: 'trivet/load-balancer',
      allocateLoadBalancerNodePorts: false,
      ports: schemes.map((name) => ({ name, port: standardPorts[name] })),
      ...(requestedAddress && { loadBalancerIP: requestedAddress }),
    },
  };
  return [{ kind: 'create', of: resources.services, object }];
}
