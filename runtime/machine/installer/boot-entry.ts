/** Makes the firmware start the installed disk, with Debian's efibootmgr. */
import type { InstallerHost } from './installer-host.ts';

/**
 * A new entry comes first in the boot order. It is also named for the next start, because some firmware
 * always prefers a stick. Throws if the firmware refuses.
 */
export function startNext(
  { run }: Pick<InstallerHost, 'run'>,
  disk: string,
  loader: string,
  isNew: boolean,
): void {
  const entryIn = (list: string) => /^Boot([0-9A-F]{4})\* Trivet(\t|$)/m.exec(list)?.[1];
  let entry = entryIn(run('efibootmgr'));
  // The entry of an earlier installation can name a partition of another size.
  if (entry && isNew) run('efibootmgr', '--bootnum', entry, '--delete-bootnum');
  if (!entry || isNew) {
    const place = ['--disk', disk, '--part', '1', '--loader', `/${loader}`.replaceAll('/', '\\')];
    entry = entryIn(run('efibootmgr', '--create', '--label', 'Trivet', ...place));
  }
  if (!entry) throw new Error('the new entry is missing');
  run('efibootmgr', '--bootnext', entry);
}
