/** The method by which `trivet remove-node` takes the data off a machine. */
import * as z from 'zod';
import { MethodTable, typed } from '../../admin/methods.ts';
import type { Progress } from '../../admin/protocol.ts';
import type { Evacuation } from './evacuate.ts';

export const methods = new MethodTable({
  /** Moves a machine's volumes and copies to other machines. Only `skipsObstacles` goes on after one. */
  'node.evacuate': {
    params: () => z.object({ node: z.string(), skipsObstacles: z.boolean() }),
    result: typed<Evacuation>(),
    event: typed<Progress>(),
    audited: ['node'],
  },
});

declare module '../../admin/methods.ts' {
  interface AdminMethods extends MethodsOf<typeof methods> {}
}
