/** The method of `trivet site-ca`. Each addon that has a certificate from that CA answers it. */
import { MethodTable, typed } from '../../admin/methods.ts';

export const methods = new MethodTable({
  'certificates.ca': { result: typed<{ certificate: string }>(), role: 'read' },
});

declare module '../../admin/methods.ts' {
  interface AdminMethods extends MethodsOf<typeof methods> {}
}
