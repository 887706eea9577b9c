/** The method of `trivet devices`. */
import { MethodTable, typed } from '../../admin/methods.ts';
import type { SiteDevices } from './list-devices.ts';

export const methods = new MethodTable({
  'devices.list': { result: typed<SiteDevices>(), role: 'read', isEarly: true },
});

declare module '../../admin/methods.ts' {
  interface AdminMethods extends MethodsOf<typeof methods> {}
}
