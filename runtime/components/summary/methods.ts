/** The method by which the screen learns how the application is. */
import { MethodTable, typed } from '../../admin/methods.ts';
import type { SiteFacts } from '../../machine/console/summary.ts';

export const methods = new MethodTable({
  'status.site': { result: typed<SiteFacts>(), role: 'read', isEarly: true },
});

declare module '../../admin/methods.ts' {
  interface AdminMethods extends MethodsOf<typeof methods> {}
}
