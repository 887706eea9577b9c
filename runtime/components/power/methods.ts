/** The methods that prepare a restart, and shut a site down. */
import * as z from 'zod';
import { MethodTable, typed } from '../../admin/methods.ts';
import type { SiteShutdown } from '../../admin/site-shutdown.ts';

export const methods = new MethodTable({
  /** Answers when this machine's pods have ended. They start again unless the machine stops soon. */
  'pods.stop': { isEarly: true },
  /** Without `confirm`, it only says what it would do. With `isUrgent`, pods get only a few seconds. */
  'site.shutdown': {
    params: () => z.object({ confirm: z.string().nullable(), isUrgent: z.boolean().default(false) }),
    result: typed<SiteShutdown>(),
    isEarly: true,
  },
});

declare module '../../admin/methods.ts' {
  interface AdminMethods extends MethodsOf<typeof methods> {}
}
