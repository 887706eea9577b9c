/** An admission plugin that keeps Services from taking the addresses of others (CVE-2020-8554). */
import type { Service } from '../../api/schemas/generated/types/api-core-v1.ts';
import { type Asked, isOf, objectOf, oldOf, type Plugin, refuse } from '../../apiserver/admission/plugin.ts';
import type { Reads } from '../../apiserver/admission/reads.ts';
import { keyOf } from '../../client/object-ref.ts';
import { masterUser } from '../../client/open-context.ts';
import { AddressOwners, claimsOf, describePort, statusAddresses } from './address-owners.ts';

/** @param pool returns the addresses of the addon `load-balancer` */
export function admitAddresses(reads: Reads, pool: () => readonly string[]): Plugin {
  return {
    validate: async (asked) => {
      // The addons and a recipe's manifests write as this user. A released recipe must still be applied.
      if (asked.object === null || asked.user.name === masterUser.name) return;
      if (isOf(asked, 'services')) await validateSpec(asked, reads, new Set(pool()));
      if (isOf(asked, 'services/status')) await validateStatus(asked, reads, new Set(pool()));
    },
  };
}

async function validateSpec(asked: Asked, reads: Reads, pool: ReadonlySet<string>): Promise<void> {
  const service = objectOf<Service>(asked);
  const [before, next] = [claimsOf(oldOf<Service | null>(asked) ?? {}), claimsOf(service)];
  const newPorts = new Set([...next.ports].filter((port) => !before.ports.has(port)));
  const added = [...next.addresses]
    .map(([address, source]) => ({
      address,
      source,
      ports: before.addresses.has(address) ? newPorts : next.ports,
    }))
    .filter(({ address, source, ports }) => ports.size > 0 && (source !== 'clusterIPs' || pool.has(address)));
  if (added.length === 0) return;
  const owners = await readOthers(asked, reads, pool);
  for (const { address, source, ports } of added) {
    const isNamed = source === 'externalIPs' || source === 'clusterIPs';
    const field = isNamed ? `spec.${source}` : 'spec.ports';
    // Many charts name the address that they request in externalIPs too.
    const mayGetIt =
      source === 'externalIPs' && service.spec?.type === 'LoadBalancer' && !holderOf(owners, address);
    if (isNamed && pool.has(address) && !mayGetIt)
      throw refuse(
        asked,
        `${field}: ${address} belongs to the addon load-balancer; remove it, and request an address with the type LoadBalancer and the annotation trivet/address`,
      );
    for (const port of ports) {
      const owner = owners.ownerOf(address, port)?.key;
      if (owner === undefined) continue;
      const conflict = `${field}: the port ${describePort(address, port)} belongs to the Service ${owner}`;
      if (!owner.startsWith(`${asked.namespace}/`))
        throw refuse(asked, `${conflict}; choose another address or port`);
      // A Service that is renamed exists twice for a moment.
      asked.warn(`${conflict}; only one of them gets the traffic`);
    }
  }
}

/** The addon gives way to the status of another load balancer, so one could displace its Services. */
async function validateStatus(asked: Asked, reads: Reads, pool: ReadonlySet<string>): Promise<void> {
  const before = new Set(statusAddresses(oldOf(asked)));
  const added = statusAddresses(objectOf(asked)).filter(
    (address) => pool.has(address) && !before.has(address),
  );
  if (added.length === 0) return;
  const owners = await readOthers(asked, reads, pool);
  for (const address of added) {
    const holder = holderOf(owners, address);
    if (holder)
      throw refuse(
        asked,
        `status.loadBalancer.ingress: ${address} belongs to the Service ${holder}; use an address that the addon load-balancer does not have`,
      );
  }
}

/** Returns the key of a Service that has the address from a load balancer. */
function holderOf(owners: AddressOwners, address: string): string | undefined {
  return owners.at(address).find(({ addresses }) => addresses.get(address) !== 'externalIPs')?.key;
}

async function readOthers(asked: Asked, reads: Reads, pool: ReadonlySet<string>): Promise<AddressOwners> {
  const owners = new AddressOwners((address) => pool.has(address));
  const all = (await reads.list('services', '')).map((one) => [keyOf(one), one as Service] as const);
  owners.update(all.filter(([key]) => key !== `${asked.namespace}/${asked.name}`));
  return owners;
}
