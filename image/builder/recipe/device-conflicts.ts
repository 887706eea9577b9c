/** Finds settings for HATs, radios and modems that a recipe cannot have. Pure. */
import type { Conflict } from '../../../runtime/config/conflicts.ts';
import type { Recipe } from './schema.ts';

export function deviceConflicts({ target, board, kernel, network }: Recipe): readonly Conflict[] {
  const found: Conflict[] = [];
  const add = (field: string, message: string): void => void found.push({ path: field.split('.'), message });
  if (board !== undefined && !target.startsWith('raspberry-pi'))
    add('board', 'is only for a Raspberry Pi: remove it');
  if (board?.buses.includes('spi') && target === 'raspberry-pi-5')
    add('board.buses', 'Debian’s kernel has no driver for the SPI of a Raspberry Pi 5: remove "spi"');
  if (kernel.wifiDrivers !== undefined && network.wifi === undefined)
    add('kernel.wifiDrivers', 'has no effect without Wi-Fi: add "network: { wifi: {} }"');
  if (network.secondUplink !== undefined && target === 'cloud')
    add('network.secondUplink', 'needs the drivers of PCs: set "target: generic", or remove it');
  if (network.secondUplink?.link?.startsWith('wlan') && network.wifi === undefined)
    add('network.secondUplink.link', 'needs Wi-Fi: add network.wifi');
  for (const field of ['pin', 'password'] as const)
    if (network.secondUplink?.modem?.[field] !== undefined)
      add(
        `network.secondUplink.modem.${field}`,
        'would be readable in the image: give it to each machine, in machine.yaml',
      );
  return found;
}
