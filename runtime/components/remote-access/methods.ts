/** The methods of `trivet remote-access`. */
import * as z from 'zod';
import { MethodTable, typed } from '../../admin/methods.ts';
import { maxOpenMinutes, type RemoteAccessStatus } from '../../admin/remote-access.ts';

export const methods = new MethodTable({
  'remote-access.status': { result: typed<RemoteAccessStatus>(), role: 'read', isEarly: true },
  'remote-access.open': {
    params: () => z.object({ minutes: z.int().min(1).max(maxOpenMinutes) }),
    result: typed<RemoteAccessStatus>(),
    audited: ['minutes'],
    isEarly: true,
  },
  'remote-access.close': { result: typed<RemoteAccessStatus>(), isEarly: true },
});

declare module '../../admin/methods.ts' {
  interface AdminMethods extends MethodsOf<typeof methods> {}
}
