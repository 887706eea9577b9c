/** Declares the component that saves, restores, copies and moves volumes. */
import type { Declaration } from '../declaration.ts';

export const volumeBackups = {
  name: 'volume-backups',
  folder: 'backup',
  lease: 'workloads',
  hasMethods: true,
  problems: {
    RestoreIncomplete: {
      followsOffline: true,
      help: 'A restore, move or copy of PVCs or images has not finished. The message says what it waits for.',
    },
  },
} as const satisfies Declaration;
