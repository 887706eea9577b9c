/** Declares the addon `dashboard`. */
import type { Addon } from '../declaration.ts';

const defaultPort = 8443;

export const dashboard = {
  name: 'dashboard',
  startsAfterPods: true,
  summary: 'Serve a page on every node that shows the state of the site',
  example: 'trivet enable dashboard',
  settings: {
    port: {
      default: defaultPort,
      range: [0, 65_535],
      meaning: 'The TCP port of the page. 0 means any free port.',
      validate: (port: number) =>
        port > 0 && port < 1024 ? 'must be at least 1024, because the agent is not privileged' : null,
    },
    tlsSecret: {
      default: '',
      meaning:
        'A TLS Secret in `kube-system` with your own certificate. Without it, the CA of the site signs one for each node.',
      validate: (name: string) =>
        /^([a-z0-9][a-z0-9.-]{0,252})?$/.test(name)
          ? null
          : 'must be the name of a Secret in kube-system, such as dashboard-tls',
    },
    sessionHours: { default: 12, range: [1, 720], meaning: 'How long a browser stays signed in.' },
  },
  memory: { mebibytes: 6, remark: 'without a client' },
  ports: [
    {
      number: defaultPort,
      setting: 'port',
      from: 'browsers',
      purpose: '[the dashboard](dashboard.md)',
      forward: { to: 'node', field: 'dashboardPort' },
    },
  ],
  hasMethods: true,
  isSelfContained: true,
} as const satisfies Addon;
