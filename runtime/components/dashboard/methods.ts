/** The method of `trivet dashboard`. Browsers also need the CA of the site. */
import * as z from 'zod';
import type { DashboardLinks } from '../../admin/dashboard.ts';
import { MethodTable, typed } from '../../admin/methods.ts';
import { methods as certificateMethods } from '../certificates/methods.ts';

const name = () => z.string().min(1).max(256);

export const methods = new MethodTable({
  ...certificateMethods.rows,
  'dashboard.links': {
    params: () =>
      z.object({ user: name().optional(), groups: z.array(name()).max(32).readonly().default([]) }),
    result: typed<DashboardLinks>(),
    role: ({ user }) => (user === undefined ? 'read' : 'full'),
    audited: ['user'],
    isEarly: true,
  },
});

declare module '../../admin/methods.ts' {
  interface AdminMethods extends MethodsOf<typeof methods> {}
}
