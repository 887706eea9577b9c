/** The method of `trivet update rollback`, `accept` and `retry`. */
import * as z from 'zod';
import { MethodTable, readToList, typed } from '../../admin/methods.ts';
import type { ReleaseAnswer } from './state/requests.ts';

export const methods = new MethodTable({
  'update.release': {
    params: () =>
      z.object({
        action: z.enum(['status', 'rollback', 'plan --with-data', 'rollback --with-data', 'accept', 'retry']),
        /** `image`, `fleet`, or the name of a source. Default: the only list that the site has. */
        list: z.string().max(100).optional(),
        force: z.boolean().optional(),
        /** The cluster's name, for `--with-data`. */
        confirm: z.string().max(300).optional(),
      }),
    result: typed<ReleaseAnswer>(),
    role: readToList,
    isRedacted: true,
    audited: ['action', 'force'],
  },
});

declare module '../../admin/methods.ts' {
  interface AdminMethods extends MethodsOf<typeof methods> {}
}
