/** The description of the addon `registry`. */
import { dashboard } from './dashboard.ts';
import type { AddonDescription } from './description.ts';

export const registry = {
  summary: 'Accept "docker push" on every node, and give the images to all pods',
  example: 'trivet enable registry',
  data: 'the pushed images and the password',
  settings: {
    port: {
      ...dashboard.settings.port,
      default: 5000,
      meaning: 'The TCP port of the registry. 0 means any free port.',
    },
    tlsSecret: dashboard.settings.tlsSecret,
  },
} satisfies AddonDescription;
