/**
 * A model of the Raspberry Pi 5's firmware, after Raspberry Pi's documentation of `config.txt` and the
 * EEPROM's release notes. The overlay for revision D0 is known from published boot logs. The model throws at
 * every line that it does not know.
 */
import { existsSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { type DeviceTree, decodeDeviceTree } from '../../../base/formats/device-tree/device-tree.ts';

const maxLineLength = 98;
const setting = /^(os_prefix|kernel|kernel_watchdog_timeout|disable_splash|usb_max_current_enable)=(\S+)$/;

export class PiFirmware {
  bootCount = 0;

  cutPower(): void {
    this.bootCount = 0;
  }

  /** Returns what the firmware hands to Linux. Throws if the board would not start. */
  start(bootPartition: string, revision: 'C1' | 'D0') {
    this.bootCount = (this.bootCount + 1) % 256;
    // FAT ignores case.
    const at = (name: string): string => path.join(bootPartition, name.toLowerCase());
    const read = (name: string): Buffer => readFileSync(at(name));
    const { os_prefix = '', kernel = 'kernel_2712.img', initramfs } = this.#parse(String(read('config.txt')));
    const treeName = 'bcm2712-rpi-5-b.dtb';
    const prefix = [kernel, treeName].every((name) => existsSync(at(os_prefix + name))) ? os_prefix : '';
    const overlays = existsSync(at(`${prefix}overlays/README`)) ? `${prefix}overlays` : 'overlays';
    const tree = decodeDeviceTree(read(prefix + treeName));
    return {
      kernel: read(prefix + kernel),
      initrd: read(prefix + initramfs),
      commandLine: String(read(`${prefix}cmdline.txt`)).split('\n')[0]!,
      tree:
        revision === 'C1' ? tree : applyOverlay(tree, decodeDeviceTree(read(`${overlays}/bcm2712d0.dtbo`))),
    };
  }

  #parse(text: string): Partial<Record<string, string>> {
    const settings: Record<string, string> = {};
    let applies = true;
    for (const line of text.split('\n')) {
      if (line.length > maxLineLength) throw new Error(`config.txt has a line that is too long: ${line}`);
      if (line === '' || line.startsWith('#')) continue;
      const filter = /^\[(?:all|boot_count=(\d+))\]$/.exec(line);
      const match = setting.exec(line) ?? /^(initramfs) (\S+) followkernel$/.exec(line);
      if (filter !== null) applies = filter[1] === undefined || Number(filter[1]) === this.bootCount;
      else if (match === null) throw new Error(`config.txt has an unknown line: ${line}`);
      else if (applies) settings[match[1]!] = match[2]!;
    }
    return settings;
  }
}

function applyOverlay(base: DeviceTree, overlay: DeviceTree): DeviceTree {
  const tree = new Map(base);
  for (const [fragment, properties] of overlay) {
    const node = properties.get('target-path')?.toString().slice(0, -1);
    if (node) tree.set(node, new Map([...base.get(node)!, ...overlay.get(`${fragment}/__overlay__`)!]));
  }
  return tree;
}
