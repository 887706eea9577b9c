/**
 * Refuses an update whose build has left out the programs of an enabled addon. The kernel image's os-release
 * names such addons, because the manifest's schema allows no new fields.
 */

import { kernelImagesOf } from './boot-state.ts';
import type { Device } from './device.ts';
import { partOf } from './format.ts';
import { readOsRelease } from './kernel-image.ts';
import type { OpenedUpdate } from './open-update.ts';
import { searchStream } from './search-stream.ts';
import { UpdateError } from './update-error.ts';

const field = 'TRIVET_LACKS_ADDONS';
const linePattern = new RegExp(`${field}="([a-z -]+)"`);

export function lackingAddonsLine(addons: readonly string[]): string {
  return addons.length === 0 ? '' : `${field}="${addons.join(' ')}"\n`;
}

/**
 * Ignores addons that the running version lacks too, so that they do not hold back security updates.
 * @throws `UpdateError` `lacksAddon`
 */
export async function requireAddons(
  device: Device,
  update: OpenedUpdate,
  isEnabled: (addon: string) => Promise<boolean>,
): Promise<void> {
  const lackedBefore = addonsIn(kernelImagesOf(device, device.slot).map(readOsRelease).join('\n'));
  const line = await searchStream(update.content(partOf(update.manifest, 'kernel')), linePattern);
  for (const addon of addonsIn(line ?? '')) {
    if (lackedBefore.includes(addon) || !(await isEnabled(addon))) continue;
    throw new UpdateError(
      'lacksAddon',
      `It lacks the programs of the addon ${addon}, which is enabled here. Add "addons: { ${addon}: {} }" to its recipe and build a new version, or first run: trivet disable ${addon}`,
    );
  }
}

function addonsIn(text: string): readonly string[] {
  return linePattern.exec(text)?.[1]?.split(' ') ?? [];
}
