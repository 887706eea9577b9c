/** Declares the addon `load-balancer`. */
import { validatePool } from '../../config/addons/address-pool.ts';
import type { Addon } from '../declaration.ts';

export const loadBalancer = {
  name: 'load-balancer',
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
      default: 'closed',
      choices: ['open', 'closed'],
      meaning:
        'Whether the API, the peer port, metrics, dashboard, registry and SSH also answer at these addresses, and not only at those of the nodes.',
    },
    withoutClass: {
      default: 'auto',
      choices: ['auto', 'serve', 'ignore'],
      meaning:
        'What to do with Services that have no `loadBalancerClass`. `auto` serves them unless the cluster has another load balancer.',
    },
  },
  memory: { mebibytes: 3, remark: 'with one address' },
  isSelfContained: true,
  problems: {
    AddressUnusable: {
      command: 'trivet addons',
      help: "A node cannot hold a virtual IP, or another device uses it. Choose a free one in the nodes' network.",
    },
    ServiceWithoutAddress: {
      isHealth: true,
      staff: 'The application lacks its network address. If this lasts, call your support.',
      help: 'A Service of type LoadBalancer has no address, or not the requested one. Free one, or extend the range.',
    },
    ServiceAddressDiffers: {
      help: 'A Service works, but lacks an address from its annotation for kube-vip or MetalLB. Correct the annotation.',
    },
    ServiceLeftToRival: {
      help: 'Another load balancer is installed, but has given the Service no address. Set its `loadBalancerClass`.',
    },
    AddressWithoutHolder: {
      severity: 'critical',
      isHealth: true,
      delaySeconds: 60,
      command: 'trivet addons',
      help: "No node holds a virtual IP. The address must be in the nodes' network, and a node must be able to serve it.",
    },
  },
} as const satisfies Addon;
