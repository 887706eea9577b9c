/** The methods of `trivet logs pods` and `logs pod`. Logs of containers are only for full operators. */
import * as z from 'zod';
import { MethodTable, typed } from '../../admin/methods.ts';
import type { DeletedLog, DeletedPods } from './site-logs.ts';

export const methods = new MethodTable({
  'deletedPods.list': { result: typed<DeletedPods>(), isEarly: true },
  'deletedPods.read': {
    params: () =>
      z.object({
        pod: z.string().regex(/^([^/]+\/)?[^/]+$/, 'must be NAME or NAMESPACE/NAME'),
        lines: z.int().min(0).default(1_000),
        previous: z.boolean().default(false),
      }),
    result: typed<DeletedLog>(),
    isEarly: true,
  },
});

declare module '../../admin/methods.ts' {
  interface AdminMethods extends MethodsOf<typeof methods> {}
}
