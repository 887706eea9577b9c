/** Declares the addon `status-page`. */
import type { Addon } from '../../declaration.ts';

const defaultPort = 7080;

export const statusPage = {
  name: 'status-page',
  startsAfterPods: true,
  folder: 'summary/page',
  summary: 'Show without a login whether the site works',
  example: 'trivet enable status-page',
  settings: {
    port: {
      default: defaultPort,
      range: [1024, 65_535],
      meaning: 'The page’s HTTP port.',
    },
  },
  memory: { mebibytes: 1, remark: 'estimated' },
  ports: [
    {
      number: defaultPort,
      setting: 'port',
      from: 'browsers',
      purpose: '[the status page](screen.md#the-status-page)',
      forward: { to: 'node', field: 'statusPort' },
    },
  ],
  isSelfContained: true,
} as const satisfies Addon;
