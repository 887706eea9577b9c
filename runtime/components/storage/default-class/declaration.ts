/** Declares the component that makes new volumes replicated where the site can fail over. */
import type { Declaration } from '../../declaration.ts';

export const defaultClass = {
  name: 'default-class',
  folder: 'storage/default-class',
  lease: 'workloads',
  problems: {
    VolumeNotReplicated: {
      command: 'trivet volumes',
      help: 'A new PVC has only one copy, because the machines lacked room. [Make room, and move it](replicated-volumes.md#which-pvcs-are-replicated).',
    },
  },
} as const satisfies Declaration;
