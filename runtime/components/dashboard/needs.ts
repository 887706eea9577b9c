/** The needs of the addon `dashboard` on a machine. */

import { dashboard } from '../../config/addons/dashboard.ts';
import type { AddonNeeds } from '../../config/addons/needs.ts';

export const needs = {
  memory: { mebibytes: 6, remark: 'without a client' },
  ports: [
    {
      number: dashboard.settings.port.default,
      setting: 'port',
      from: 'browsers',
      purpose: '[the dashboard](dashboard.md)',
      forward: { to: 'node', field: 'dashboardPort' },
    },
  ],
  selfContained: ['dashboard'],
} as const satisfies AddonNeeds;
