/** The description of the addon `ingress`. */
import { isIP, isIPv4 } from 'node:net';
import { validateFloatingAddress } from './address-pool.ts';
import type { AddonDescription } from './description.ts';

export const ingress = {
  summary: 'Serve Ingresses, Gateways and HTTPRoutes on ports 80 and 443 of every node',
  example: 'trivet enable ingress --set address=192.0.2.200',
  settings: {
    address: {
      default: '',
      meaning:
        'The virtual IP to request from the addon `load-balancer`. Without it, that addon chooses one.',
      validate: (text: string) => (text === '' ? null : validateFloatingAddress(text)),
    },
    maxConnections: {
      default: 1000,
      range: [10, 100_000],
      meaning: 'How many connections of clients a node serves at a time. Further clients wait.',
    },
    timeoutSeconds: {
      default: 60,
      range: [1, 86_400],
      meaning: 'How long an application or a client may stay silent during a request.',
    },
    maxHeaderKilobytes: {
      default: 32,
      range: [16, 256],
      meaning:
        'The size of all headers of a request or an answer, in KiB. Each busy connection takes a few times as much memory.',
    },
    trustedProxies: {
      default: [],
      meaning:
        'The addresses or ranges of proxies and tunnels in front of the ingress. Their `X-Forwarded-For`, `-Proto`, `-Host` and `-Port` are believed.',
      validate: (ranges: readonly string[]) =>
        ranges.every(isProxyRange)
          ? null
          : 'must be addresses or ranges, such as 192.0.2.0/24; /0 would let every client choose an address',
    },
  },
} satisfies AddonDescription;

function isProxyRange(text: string): boolean {
  const [, address = '', length = 1] = /^([\da-f.:]+)(?:\/([1-9]\d*))?$/i.exec(text) ?? [];
  return isIP(address) !== 0 && Number(length) <= (isIPv4(address) ? 32 : 128);
}
