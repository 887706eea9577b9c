/** The description of the addon `dashboard`. */
import type { AddonDescription } from './description.ts';

export const dashboard = {
  summary: 'Serve a page on every node that shows the state of the site',
  example: 'trivet enable dashboard',
  settings: {
    port: {
      default: 8443,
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
} satisfies AddonDescription;
