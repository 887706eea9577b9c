/** Locates a site's backups in the fleet's bucket. Pure. */

import type { FleetBackups } from '../../first-start.ts';
import { backupFolderOf } from './layout.ts';
import type { SiteKey } from './site-key.ts';

/** Returns null for a plain web server, which restic cannot use. */
export function backupsOf(key: SiteKey, epoch = key.epoch ?? 0): FleetBackups | null {
  const { address, region, ca } = key.bucket;
  if (!address.startsWith('s3:')) return null;
  return {
    address: `${address.replace(/\/$/, '')}/${backupFolderOf(key.name)}${epoch}`,
    region,
    ca,
    accessKeyId: key.credential.id,
    secretAccessKey: key.credential.secret,
    epoch,
  };
}
