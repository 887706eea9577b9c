/** The methods of `trivet volumes accept` and `compare`. */
import * as z from 'zod';
import { MethodTable, typed } from '../../admin/methods.ts';
import type { Acceptance } from './accept.ts';
import type { ComparisonAnswer } from './compare.ts';

const claim = () => z.object({ namespace: z.string(), claim: z.string() });

export const methods = new MethodTable({
  'volumes.accept': {
    params: () => claim().extend({ node: z.string(), confirm: z.string().nullable() }),
    result: typed<Acceptance>(),
    audited: ['node', 'namespace'],
  },
  'volumes.compare': {
    params: () => claim().extend({ begin: z.boolean() }),
    result: typed<ComparisonAnswer>(),
    audited: ['namespace'],
  },
});

declare module '../../admin/methods.ts' {
  interface AdminMethods extends MethodsOf<typeof methods> {}
}
