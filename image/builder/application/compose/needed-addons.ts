/** Relates a Compose project to the addons of its site. Pure. */

import type { ParsedManifest } from '../../../../runtime/components/manifests/read/parse/parse-manifests.ts';
import type { AddonsConfig } from '../../../../runtime/config/addons/list.ts';
import type { Service } from '../../../../runtime/kubernetes/api/schemas/generated/types/api-core-v1.ts';
import type { Ingress } from '../../../../runtime/kubernetes/api/schemas/generated/types/api-networking-v1.ts';
import type { ComposeSite } from './convert/conversion.ts';

/** @param enablesAddons whether the caller enables the addons that the site does not mention */
export function siteOf(
  addons: AddonsConfig,
  clusterAddress: string | undefined,
  enablesAddons: boolean,
): Omit<ComposeSite, 'namespace'> {
  const balancer = addons['load-balancer'];
  const addressed = balancer?.addresses?.length ? 'floating' : 'machines';
  return {
    hasStorage: addons.storage?.enabled === true,
    publishing: (balancer?.enabled ?? enablesAddons) ? addressed : 'none',
    clusterAddress,
  };
}

/** Returns the addons that a project's objects need, with their settings. */
export function neededAddons(manifests: readonly ParsedManifest[]): Readonly<Record<string, object>> {
  const objects = manifests.map(({ object }) => object);
  const hosts = objects.flatMap((one) =>
    one.kind === 'Ingress' ? ((one as Ingress).spec?.rules?.[0]?.host ?? '') : [],
  );
  const isByAddress = hosts.some((host) => /^[\d.]*$/.test(host));
  return {
    ...(objects.some((one) => (one as Service).spec?.type === 'LoadBalancer') && { 'load-balancer': {} }),
    ...(hosts.length > 0 && { ingress: {}, certificates: isByAddress ? { machineNames: 'allow' } : {} }),
  };
}
