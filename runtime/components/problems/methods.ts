/** The method by which `trivet status` finds single points of failure. */
import { MethodTable, typed } from '../../admin/methods.ts';
import type { SinglePoints } from './describe-point.ts';

export const methods = new MethodTable({
  'status.singlePoints': { result: typed<SinglePoints | null>(), role: 'read' },
});

declare module '../../admin/methods.ts' {
  interface AdminMethods extends MethodsOf<typeof methods> {}
}
