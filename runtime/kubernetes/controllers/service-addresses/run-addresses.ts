/** Connects `plan-addresses.ts` to the API. */
import { timeOf } from '../../../base/clock.ts';
import { canonicalForm } from '../../../base/ip-address.ts';
import type { ApiObject, ObjectLike } from '../../api/objects/object-bytes.ts';
import type { Service } from '../../api/schemas/generated/types/api-core-v1.ts';
import type { ApiClient } from '../../client/api-client.ts';
import type { ControllerContext } from '../../client/controller-context.ts';
import { runWriter } from '../../client/machinery/controller.ts';
import { resources } from '../../client/object-ref.ts';
import { defaultCidrName, planIpAddress, planServiceCidr } from './plan-addresses.ts';

/** No event announces that the cluster has chosen its range. */
const rangeMilliseconds = 10_000;

/** @param client must be allowed to create both kinds. No controller's default role allows that */
export function runServiceAddresses(
  context: ControllerContext,
  client: ApiClient,
  range: () => string | null,
): void {
  const { informers, clock } = context;
  const cidrs = informers.of(resources.serviceCidrs);
  const addresses = informers.of(resources.ipAddresses);
  const services = informers.of(resources.services);
  runWriter(context, client, {
    name: 'service ranges',
    sources: [cidrs],
    regularly: { keys: () => [defaultCidrName], everyMilliseconds: rangeMilliseconds },
    observe: (name) => ({
      name,
      cidr: cidrs.lister.byKey(name),
      range: range(),
      now: timeOf(clock.wallNow()),
    }),
    plan: planServiceCidr,
  });
  const byIp = new Map<string, ApiObject>();
  services.listen(({ old, next }) => {
    for (const ip of clusterIpsOf(old)) if (byIp.get(ip)?.metadata.uid === old?.metadata.uid) byIp.delete(ip);
    if (next !== null) for (const ip of clusterIpsOf(next)) byIp.set(ip, next);
  });
  runWriter(context, client, {
    name: 'service addresses',
    sources: [addresses, { informer: services, keysOf: clusterIpsOf }],
    observe: (ip) => ({ ip, address: addresses.lister.byKey(ip), service: byIp.get(ip) ?? null }),
    plan: planIpAddress,
  });
}

function clusterIpsOf(service: ObjectLike<Service> | null): readonly string[] {
  return (service?.spec?.clusterIPs ?? []).filter((ip) => ip !== 'None').map(canonicalForm);
}
