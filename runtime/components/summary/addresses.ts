/** Finds the addresses at which visitors reach an application: its routes and published TCP ports. Pure. */

import { isIPv4 } from 'node:net';
import type { Typed } from '../../kubernetes/api/objects/object-bytes.ts';
import type { Pod, Service, ServicePort } from '../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import { type Resource, resources } from '../../kubernetes/client/object-ref.ts';
import { formatEndpoint } from '../../peers/endpoint.ts';
import { ingressResources } from '../ingress-api/classes.ts';
import { gatewayResources } from '../ingress-api/gateway-api.ts';
import { balancedAddressesOf, type Page, pageOfRoute, pagesOf } from '../ingress-api/pages.ts';

export type List = <Type>(resource: Resource<Type>) => readonly Typed<Type>[];

/** The names of the resources that `findAddresses` lists. */
export const addressResources = ['services', 'ingresses', 'gateways', 'httproutes'];

/** A port does not say which protocol it speaks, so only these become links. */
const schemes: Readonly<Record<string, string>> = {
  ...Object.fromEntries(['http', 80, 3000, 5000, 8000, 8080, 8081, 8888].map((one) => [one, 'http'])),
  ...Object.fromEntries(['https', 443, 8443].map((one) => [one, 'https'])),
};

/**
 * Returns a function that gives the addresses of a pod, each as a URL or as `HOST:PORT`.
 * @param host the address of this node, which is preferred to those of the others
 */
export function findAddresses(list: List, host: string): (pod: Pod) => readonly string[] {
  const pages = Map.groupBy(listPages(list, host), ({ service }) => service);
  const offers = list(resources.services).flatMap((service) => {
    const { namespace = '', name } = service.metadata;
    const selector = Object.entries(service.spec?.selector ?? {});
    const urls = (pages.get(`${namespace}/${name}`) ?? []).map(({ url }) => url);
    return selector.length > 0
      ? { namespace, selector, addresses: [...urls, ...portsOf(service, host)] }
      : [];
  });
  const byLabel = Map.groupBy(offers, ({ namespace, selector }) => `${namespace} ${selector[0]}`);
  return (pod) => {
    const { namespace = '', labels = {} } = pod.metadata ?? {};
    const own = Object.entries(labels)
      .flatMap((label) => byLabel.get(`${namespace} ${label}`) ?? [])
      .filter(({ selector }) => selector.every(([key, value]) => labels[key] === value));
    return [...new Set([...own.flatMap(({ addresses }) => addresses), ...hostPortsOf(pod)])];
  };
}

/** A route has no address while no controller serves it. */
function listPages(list: List, ownHost: string) {
  const link = (namespace = '', { scheme, host, path, service }: Page, assigned: readonly string[]) => {
    const name = host || bracketed(choose(assigned, ownHost) ?? '');
    const isServed = assigned.length > 0 && /^[\w[][\w.:\]-]*$/.test(name);
    return isServed ? { service: `${namespace}/${service}`, url: `${scheme}://${name}${path}` } : [];
  };
  const gateways = list(gatewayResources.gateways);
  return [
    ...list(ingressResources.ingresses).flatMap((ingress) => {
      const assigned = (ingress.status?.loadBalancer?.ingress ?? []).flatMap(
        (one) => one.ip || one.hostname || [],
      );
      return pagesOf(ingress).flatMap((page) => link(ingress.metadata.namespace, page, assigned));
    }),
    ...list(gatewayResources.httpRoutes).flatMap((route) => {
      const { page, assigned } = pageOfRoute(route, gateways);
      return link(route.metadata.namespace, page, assigned);
    }),
  ];
}

function portsOf(service: Service, ownHost: string): readonly string[] {
  const { type, externalIPs = [], ports = [] } = service.spec ?? {};
  const host = choose(externalIPs, ownHost) ?? choose(balancedAddressesOf(service), ownHost);
  return ports.filter(isTcp).flatMap(({ port, nodePort, targetPort, appProtocol, name }) => {
    const hints = [appProtocol, name, port, targetPort];
    if (host !== undefined) return format(host, port, hints);
    return type !== 'ClusterIP' && nodePort ? format(ownHost, nodePort, hints) : [];
  });
}

function hostPortsOf({ spec, status: { hostIP } = {} }: Pod): readonly string[] {
  return (spec?.containers ?? [])
    .flatMap(({ ports = [] }) => ports.filter(isTcp))
    .flatMap(({ hostPort, containerPort, name, hostIP: bound }) =>
      hostPort && hostIP && !/^(127\.|::1$)/.test(bound ?? '')
        ? format(hostIP, hostPort, [name, hostPort, containerPort])
        : [],
    );
}

function isTcp({ protocol }: Pick<ServicePort, 'protocol'>): boolean {
  return (protocol || 'TCP') === 'TCP';
}

function choose(hosts: readonly string[], ownHost: string): string | undefined {
  return hosts.find((one) => one === ownHost) ?? hosts.find((one) => isIPv4(one)) ?? hosts[0];
}

function bracketed(host: string): string {
  return host.includes(':') ? `[${host}]` : host;
}

/** @param hints names and numbers of the port, from which its protocol may follow */
function format(host: string, port: number, hints: readonly unknown[]): string {
  const scheme = hints
    .map((one) => (Object.hasOwn(schemes, String(one)) ? schemes[String(one)] : ''))
    .find(Boolean);
  const endpoint = formatEndpoint({ host, port });
  return scheme ? `${scheme}://${endpoint.replace(scheme === 'http' ? /:80$/ : /:443$/, '')}` : endpoint;
}
