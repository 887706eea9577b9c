/** The description of the addon `load-balancer`. */
import { validatePool } from './address-pool.ts';
import type { AddonDescription } from './description.ts';

export const loadBalancer = {
  summary: 'Give Services of type LoadBalancer an address that survives the loss of a machine',
  example: 'trivet enable load-balancer --set addresses=192.0.2.200-192.0.2.210',
  settings: {
    addresses: {
      default: [],
      meaning:
        'Free IPv4 addresses of the site’s network: single ones, FIRST-LAST or CIDR. Without it, Services get the nodes’ own addresses.',
      validate: validatePool,
    },
    ipv6Addresses: {
      default: [],
      meaning: 'The same for IPv6. The ingress and Services with this family get one of them.',
      validate: (entries: readonly string[]) => validatePool(entries, 6),
    },
    managementPorts: {
      default: 'open',
      choices: ['open', 'closed'],
      meaning:
        'With `closed`, the API, the peer port, metrics, dashboard, registry and SSH do not answer at these addresses.',
    },
    withoutClass: {
      default: 'auto',
      choices: ['auto', 'serve', 'ignore'],
      meaning:
        'What to do with Services that have no `loadBalancerClass`. `auto` serves them unless the cluster has another load balancer.',
    },
  },
} satisfies AddonDescription;
