/** The needs of the addon `ingress` on a machine. */
import type { AddonNeeds } from '../../config/addons/needs.ts';
import { standardPorts } from '../ingress-api/serving-nodes.ts';

const visitors = {
  from: 'clients',
  purpose: '[the ingress](ingress.md)',
  isForVisitors: true,
};

export const needs = {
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
  selfContained: ['ingress'],
} as const satisfies AddonNeeds;
