/** The methods of `trivet alerts`. */
import { MethodTable, typed } from '../../admin/methods.ts';
import type { Alert } from './alert.ts';

export const methods = new MethodTable({
  'alerts.list': {
    result: typed<{ alerts: readonly Alert[]; warnings: readonly string[] }>(),
    role: 'read',
    isRedacted: true,
  },
  'alerts.test': { result: typed<{ sent: readonly string[]; failures: readonly string[] }>() },
});

declare module '../../admin/methods.ts' {
  interface AdminMethods extends MethodsOf<typeof methods> {}
}
