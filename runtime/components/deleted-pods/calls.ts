/** The requests by which one node reads the kept logs of another. */
import * as z from 'zod';
import { CallTable } from '../runner/call-table.ts';

const keptPod = z.object({
  /** Identifies it on its node, where a StatefulSet can leave several pods with one name. */
  number: z.int(),
  namespace: z.string(),
  name: z.string(),
  /** In milliseconds since 1970. */
  deletedAt: z.number(),
  containers: z.array(z.string()),
});

const containerLog = z.object({ container: z.string(), restarts: z.int(), text: z.string() });

export type ContainerLog = z.infer<typeof containerLog>;
export type NodePod = z.infer<typeof keptPod>;

export const deletedPodCalls = new CallTable({
  'deletedPods.list': { result: z.array(keptPod) },
  'deletedPods.read': {
    params: keptPod.pick({ number: true, namespace: true, name: true }).extend({
      lines: z.int().min(0),
      previous: z.boolean(),
    }),
    result: z.array(containerLog),
  },
});
