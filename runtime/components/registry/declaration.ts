/** Declares the addon `registry`. */
import { dashboard } from '../dashboard/declaration.ts';
import type { Addon } from '../declaration.ts';

const defaultPort = 5000;

export const registry = {
  name: 'registry',
  summary: 'Accept "docker push" on every node, and give the images to all pods',
  example: 'trivet enable registry',
  data: 'the pushed images and the password',
  settings: {
    port: {
      ...dashboard.settings.port,
      default: defaultPort,
      meaning: 'The TCP port of the registry. 0 means any free port.',
    },
    tlsSecret: dashboard.settings.tlsSecret,
  },
  memory: { mebibytes: 8, remark: 'estimated' },
  ports: [
    {
      number: defaultPort,
      setting: 'port',
      from: 'computers that push images',
      purpose: '[the registry](site-images.md#push-an-image)',
    },
  ],
  hasMethods: true,
} as const satisfies Addon;
