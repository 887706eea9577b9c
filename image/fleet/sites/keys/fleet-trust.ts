/** Verifies the signed documents in `fleet.json`. All functions throw `BuildError`. Pure. */
import { type Handover, handoverSchema } from '../../../../runtime/components/fleet/format/handover.ts';
import {
  followTrust,
  readSigned,
  reportReadersOf,
  type Trust,
} from '../../../../runtime/components/fleet/format/trust.ts';
import { BuildError } from '../../../base/build-error.ts';
import type { Fleet, SiteEntry } from '../fleet-directory.ts';
import type { SiteKeys } from './key-records.ts';

export function trustOf({ fleetKey, recoveryKey, roots = [], people, readers }: Fleet): Trust {
  const root = {
    generation: roots.length,
    fleetKey,
    recoveryKey: recoveryKey ?? null,
    number: 0,
    list: null,
  };
  if (people === undefined) return root;
  const trust = followTrust(root, { roots, people });
  if (trust.list === null) throw edited('"people"', 'people');
  if (readers.join() !== reportReadersOf(trust.list).join()) throw edited('"readers"', 'people');
  return trust;
}

export function handoverOf({ fleetKey, roots }: Fleet, { name, keys }: SiteEntry): Handover | null {
  if (keys?.handover === undefined) return null;
  const handover = readSigned(keys.handover, handoverSchema, fleetKey);
  if (handover === null && roots)
    throw new BuildError(
      'directory',
      `In fleet.json, the handover of ${name} is not what the present fleet.key has signed. If it comes from a Git branch that you trust: trivet fleet keys sync ${name} --force`,
    );
  if (handover?.origin !== keys.origin) throw edited(`the handover of ${name}`, 'rotate');
  return handover;
}

/** Gives the site a record if it has none. */
export function keysOf(site: SiteEntry): SiteKeys {
  site.keys ??= { origin: site.signingKey, former: [] };
  return site.keys;
}

function edited(field: string, command: string): BuildError {
  return new BuildError(
    'directory',
    `In fleet.json, ${field} is not what fleet.key has signed. Undo the edit, and use: trivet fleet ${command}`,
  );
}
