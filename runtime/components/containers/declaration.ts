/** Declares the component that runs the pods of this node. */
import type { Declaration } from '../declaration.ts';

export const containers = {
  name: 'containers',
  problems: {
    NoNodeForContainers: {
      help: 'All machines are [too small](requirements.md#a-machine) for containers. Give one more memory or disk.',
    },
    ExtraDiskFault: {
      command: 'trivet volumes',
      help: 'An additional disk is missing, full, locked or unused, or quotas are missing. Follow the message.',
    },
  },
} as const satisfies Declaration;
