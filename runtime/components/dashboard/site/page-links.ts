/** Finds the web pages of applications, through the Ingresses and Services that a user may list. Pure. */
import { isIPv4 } from 'node:net';
import { resources } from '../../../kubernetes/client/object-ref.ts';
import { ingressResources } from '../../ingress-api/classes.ts';
import { balancedAddressesOf, pagesOf } from '../../ingress-api/pages.ts';
import type { Rights } from '../../site-copy/rights.ts';
import type { Application } from './applications.ts';

/** Further pages of an application get no link. */
const maxLinks = 4;

/** Returns a function that gives the URLs of an application. */
export function findPageLinks(rights: Rights): (application: Application) => readonly string[] {
  const selectors = new Map(
    rights
      .list(resources.services)
      .map(({ metadata, spec }) => [
        `${metadata.namespace}/${metadata.name}`,
        Object.entries(spec?.selector ?? {}),
      ]),
  );
  const links = rights.list(ingressResources.ingresses).flatMap((ingress) => {
    const { namespace = '' } = ingress.metadata;
    const address = balancedAddressesOf(ingress).find((one) => isIPv4(one)) ?? '';
    return pagesOf(ingress).flatMap(({ scheme, host, path, service }) => {
      const [name, selector = []] = [host || address, selectors.get(`${namespace}/${service}`)];
      return /^\w/.test(name) && selector.length > 0
        ? { namespace, selector, url: `${scheme}://${name}${path}` }
        : [];
    });
  });
  const byLabel = Map.groupBy(links, ({ namespace, selector }) => `${namespace} ${selector[0]}`);
  return ({ namespace, pods: [pod] }) => {
    const labels = pod?.metadata.labels ?? {};
    const own = Object.entries(labels)
      .flatMap((label) => byLabel.get(`${namespace} ${label}`) ?? [])
      .filter(({ selector }) => selector.every(([key, value]) => labels[key] === value));
    return [...new Set(own.map(({ url }) => url))].slice(0, maxLinks);
  };
}
