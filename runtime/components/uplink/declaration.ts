/** Declares the component that switches to the second uplink. */
import { existsSync } from '../../base/host/files.ts';
import type { Declaration } from '../declaration.ts';

/** An image has this file only if its recipe asks for a second uplink. */
export const uplinkUnit = '/usr/lib/systemd/system/multi-user.target.wants/trivet-uplink.service';

export const uplink = {
  name: 'uplink',
  runsOnWitness: true,
  isEnabled: () => existsSync(uplinkUnit),
} as const satisfies Declaration;
