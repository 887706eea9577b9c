/** Declares the addon `status-page`. */
import type { Addon } from '../../declaration.ts';

const defaultPort = 7080;

export const statusPage = {
  name: 'status-page',
  folder: 'summary/page',
  summary: 'Serve a page without a login that says whether the site is working',
  example: 'trivet enable status-page',
  settings: {
    port: {
      default: defaultPort,
      range: [1024, 65_535],
      meaning: 'The TCP port of the page, for plain HTTP.',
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
