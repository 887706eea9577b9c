/** Reads a list of devices as people paste it: modaliases, or the output of `lspci -nn` and `lsusb`. Pure. */

export interface Device {
  /** The device's IDs, as the list shows them. */
  readonly id: string;
  /** Its modalias. Fields that the list does not show have their usual values. */
  readonly alias: string;
  /** The certain beginning of `alias`, if the rest is a guess. */
  readonly prefix?: string;
}

const buses = 'pci|usb|of|acpi|platform|virtio|vmbus|xen|sdio|hid|i2c|spi|mdio|scsi|amba|serio|pnp|cpu';
const modalias = new RegExp(`(?:^|[\\s="']|modalias:)((?:${buses}):[^\\s"']+)`);
const pciAddress = /^[>\s]*(?:[\da-f]{4,5}:)?[\da-f]{2}:[\da-f]{2}\.[0-7] /i;
const pciIds = /[ []([\da-f]{4})\]?: (?:.*\[)?([\da-f]{4}):([\da-f]{4})\b/i;
/** The programming interfaces of AHCI, NVMe, UFS, SDHCI and xHCI, by their PCI classes. */
const usualInterfaces: Readonly<Record<string, string>> = {
  '0106': '01',
  '0108': '02',
  '0109': '01',
  '0805': '01',
  '0C03': '30',
};
const usbInterfaces = [
  [/UHCI/, '00'],
  [/OHCI/, '10'],
  [/EHCI|Enhanced Host/, '20'],
  [/NHI/, '40'],
] as const;

/** Skips all other lines, such as prompts and the details of `lspci -v`. */
export function parseDeviceList(text: string) {
  const devices = new Map<string, Device>();
  // The numbers of the lines of `lspci` that have no IDs.
  const linesWithoutIds: number[] = [];
  for (const [index, line] of text.split('\n').entries()) {
    const isPci = pciAddress.test(line);
    const device = isPci ? pciDevice(line) : otherDevice(line);
    if (device !== null) devices.set(device.alias, device);
    else if (isPci) linesWithoutIds.push(index + 1);
  }
  return { devices: [...devices.values()], linesWithoutIds };
}

function pciDevice(line: string): Device | null {
  const [, kind, vendor, product] = pciIds.exec(line)?.map((field) => field.toUpperCase()) ?? [];
  if (kind === undefined) return null;
  const programming =
    /prog-if ([\da-f]{2})/i.exec(line)?.[1]?.toUpperCase() ??
    usbInterfaces.find(([name]) => kind === '0C03' && name.test(line))?.[1] ??
    usualInterfaces[kind] ??
    '00';
  const prefix = `pci:v0000${vendor}d0000${product}`;
  const alias = `${prefix}sv00000000sd00000000bc${kind.slice(0, 2)}sc${kind.slice(2)}i${programming}`;
  return { id: `PCI ${`${vendor}:${product}`.toLowerCase()}`, alias, prefix };
}

function otherDevice(line: string): Device | null {
  const ids = /\bID ([\da-f]{4}:[\da-f]{4})\b/i.exec(line)?.[1];
  if (ids !== undefined) {
    const prefix = `usb:v${ids.toUpperCase().replace(':', 'p')}`;
    return { id: `USB ${ids}`, alias: prefix, prefix };
  }
  const alias = modalias.exec(line)?.[1];
  return alias === undefined ? null : { id: alias, alias };
}
