/** Declares the component that moves data off a machine that leaves. */
import type { Declaration } from '../declaration.ts';

export const retirement = {
  name: 'retirement',
  startsAfterPods: true,
  lease: 'workloads',
  hasMethods: true,
  problems: {
    MachineHasData: {
      command: 'trivet volumes',
      help: 'A dead machine was replaced, but has the data of a PVC, so it is [not retired](cluster.md#replace-a-machine).',
    },
  },
} as const satisfies Declaration;
