/** Decides which Ingresses and Gateways the addon `ingress` serves. Pure. */
import type {
  Ingress,
  IngressClass,
} from '../../kubernetes/api/schemas/generated/types/api-networking-v1.ts';
import { defineResource } from '../../kubernetes/client/object-ref.ts';
import type { Gateway, GatewayClass } from './gateway-api.ts';

export const ingressResources = {
  ingresses: defineResource<Ingress>('networking.k8s.io', 'v1', 'ingresses'),
  ingressClasses: defineResource<IngressClass>('networking.k8s.io', 'v1', 'ingressclasses'),
} as const;

/** The IngressClass and the GatewayClass that the addon creates. */
export const className = 'trivet';
/** Users can name this controller in classes of their own, such as `nginx`. */
export const controllerName = 'trivet/ingress';
export const defaultClassAnnotation = 'ingressclass.kubernetes.io/is-default-class';
/** The Service that has the cluster address and the floating address. */
export const ingressService = { namespace: 'kube-system', name: 'trivet-ingress' } as const;

/** An Ingress without a class is ours if all default classes are. */
export function isOwnIngress(ingress: Ingress, classes: readonly IngressClass[]): boolean {
  const name = classOf(ingress);
  const named = classes.filter((one) => (name ? one.metadata?.name === name : isDefaultClass(one)));
  return named.length === 0
    ? name === className
    : named.every((one) => one.spec?.controller === controllerName);
}

export function classOf({ metadata, spec }: Ingress): string | undefined {
  return spec?.ingressClassName ?? metadata?.annotations?.['kubernetes.io/ingress.class'];
}

export function isDefaultClass({ metadata }: IngressClass): boolean {
  return metadata?.annotations?.[defaultClassAnnotation] === 'true';
}

export function isOwnGateway({ spec }: Gateway, classes: readonly GatewayClass[]): boolean {
  const named = classes.find(({ metadata }) => metadata.name === spec?.gatewayClassName);
  return named?.spec?.controllerName === controllerName;
}
