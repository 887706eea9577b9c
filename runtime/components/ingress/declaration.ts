/** Declares the addon `ingress`. */
import { isIP, isIPv4 } from 'node:net';
import { validateFloatingAddress } from '../../config/addons/address-pool.ts';
import type { Addon } from '../declaration.ts';

export const standardPorts: Readonly<Record<'http' | 'https', number>> = { http: 80, https: 443 };

const visitors = {
  from: 'clients',
  purpose: '[the ingress](ingress.md)',
  isForVisitors: true,
};

export const ingress = {
  name: 'ingress',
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
  memory: { mebibytes: 12, remark: 'more with many connections' },
  ports: [
    { ...visitors, number: standardPorts.http, forward: { to: 'floating', field: 'httpPort' } },
    { ...visitors, number: standardPorts.https, forward: { to: 'floating', field: 'httpsPort' } },
  ],
  programs: { haproxy: ['usr/sbin/haproxy'] },
  units: [
    { name: 'trivet-ingress.path', wantedBy: 'multi-user.target', install: {} },
    {
      name: 'trivet-ingress.service',
      wantedBy: null,
      // It runs the engine's HAProxy, or else the distribution's. It shares nothing with `haproxy.service`.
      install: {
        changes: [
          ['/usr/bin/busybox test', '/usr/bin/test'],
          [' -/efi', ''],
          [
            'ExecStart=/usr/sbin/haproxy',
            'Environment=PATH=/usr/lib/trivet/engine/bin:/usr/sbin\nExecStart=/usr/bin/env haproxy',
          ],
        ],
        // A restart would cut the connections of visitors.
        keepsRunning: true,
      },
    },
  ],
  localCommand:
    'at=/run/trivet/ingress; until [ -e $at/haproxy.cfg ]; do sleep 1; done; umask 077; exec /usr/bin/setpriv --bounding-set=-all,+net_bind_service,+setuid,+setgid,+sys_chroot,+kill --no-new-privs /usr/sbin/haproxy -W -db -S $at/master.sock,mode,600 -f $at/haproxy.cfg',
  isSelfContained: true,
  problems: {
    IngressDown: {
      severity: 'critical',
      isHealth: true,
      delaySeconds: 30,
      command: 'trivet addons',
      help: 'HAProxy does not serve the routes on a node. Free ports 80 and 443, or read `trivet logs system`.',
    },
    IngressFull: {
      severity: 'critical',
      isHealth: true,
      command: 'trivet addons',
      help: "HAProxy has reached its limit of connections, so new clients wait. Raise the addon's `maxConnections`.",
    },
    RouteBroken: {
      severity: 'critical',
      isHealth: true,
      delaySeconds: 30,
      help: 'An Ingress, HTTPRoute or Gateway names a missing Service, has an unsupported field, or conflicts with another. Correct it.',
    },
    RouteUnavailable: {
      severity: 'critical',
      isHealth: true,
      delaySeconds: 120,
      help: 'A route answers 503, because its Service has no ready pod. Compare the selector with the labels of the pods.',
    },
    RouteCertificateWrong: {
      delaySeconds: 120,
      help: 'Clients get a certificate that does not fit. Correct the [TLS Secret](certificates.md).',
    },
    PolicyOmitsIngress: {
      help: 'A NetworkPolicy admits another ingress controller. [Admit this one](network-policies.md#dns-and-the-ingress) too.',
    },
  },
} as const satisfies Addon;

function isProxyRange(text: string): boolean {
  const [, address = '', length = 1] = /^([\da-f.:]+)(?:\/([1-9]\d*))?$/i.exec(text) ?? [];
  return isIP(address) !== 0 && Number(length) <= (isIPv4(address) ? 32 : 128);
}
