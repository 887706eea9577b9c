/** Declares the component that does the work of the addon `storage`. */

import type { Declaration } from '../../declaration.ts';
import { hasCopies } from './folders.ts';

export const replicatedVolumes = {
  name: 'replicated-volumes',
  folder: 'storage/node',
  isEnabled: ({ addons, dataDirectory }) => addons.storage?.enabled === true || hasCopies(dataDirectory),
  isSelfContained: true,
  problems: {
    VolumeUnavailable: {
      severity: 'critical',
      command: 'trivet volumes',
      help: 'No current copy of a [replicated volume](replicated-volumes.md) is online. Switch its machine on.',
    },
    VolumeDegraded: {
      followsOffline: true,
      command: 'trivet volumes',
      help: 'A replicated volume has one usable copy. Keep that machine running, and provide a second one with free space.',
    },
    VolumeCopiesDiffer: {
      command: 'trivet volumes',
      help: 'A disk has changed data of a replicated volume. [Choose the right copy](replicated-volumes.md#damaged-copies).',
    },
    VolumeCannotGrow: {
      command: 'trivet volumes',
      help: 'A machine with a copy lacks the space for the requested size. Free space there.',
    },
    VolumeFault: {
      command: 'trivet volumes',
      help: 'A step for a replicated volume fails on one node, and is repeated. If it lasts, restart that machine.',
    },
  },
} as const satisfies Declaration;
