/**
 * The needs of the addon `storage` on a machine. DRBD listens only inside the tunnel, so no port is listed.
 */
import type { AddonNeeds } from '../../config/addons/needs.ts';

export const needs = {
  memory: { mebibytes: 8, remark: 'estimated, with a few volumes' },
  programs: { 'drbd-utils': ['usr/lib/drbd/drbdsetup-84', 'usr/sbin/drbdmeta'] },
  modules: [{ name: 'drbd', isLoadedByUnit: true }, { name: 'hmac' }],
  units: [
    { name: 'trivet-storage.path', wantedBy: 'multi-user.target' },
    { name: 'trivet-storage.service', wantedBy: null },
    { name: 'trivet-disk-guard.service', wantedBy: null },
  ],
  scripts: ['stop-replicas'],
  selfContained: ['replicated-volumes'],
} as const satisfies AddonNeeds;
