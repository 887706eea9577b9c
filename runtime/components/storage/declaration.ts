/** Declares the addon `storage`. */
import type { Addon } from '../declaration.ts';

export const storage = {
  name: 'storage',
  summary: 'Keep two copies of each volume of the StorageClass replicated',
  example: 'trivet enable storage',
  settings: {
    replaceAfterSeconds: {
      default: 600,
      range: [30, 604_800],
      meaning: 'How long a copy may be away before another machine gets a new one.',
    },
  },
  memory: { mebibytes: 8, remark: 'estimated, with a few volumes' },
  programs: { 'drbd-utils': ['usr/lib/drbd/drbdsetup-84', 'usr/sbin/drbdmeta'] },
  modules: [{ name: 'drbd', isLoadedByUnit: true }, { name: 'hmac' }],
  units: [
    { name: 'trivet-storage.path', wantedBy: 'multi-user.target' },
    { name: 'trivet-storage.service', wantedBy: null },
    { name: 'trivet-disk-guard.service', wantedBy: null },
  ],
  scripts: ['stop-replicas'],
  hasMethods: true,
} as const satisfies Addon;
