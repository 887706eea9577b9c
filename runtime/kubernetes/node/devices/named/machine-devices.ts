/** Lists the character devices of this machine, from /dev and /sys. It opens none of them. */
import path from 'node:path';
import { readOrEmpty } from '../../../../base/files/optional-files.ts';
import { globSync, lstatSync, readdirSync, realpathSync, statSync } from '../../../../base/host/files.ts';
import { orNull } from '../../../../base/or-null.ts';

export interface DeviceFile {
  readonly path: string;
  readonly major: number;
  readonly minor: number;
  /** Changes when the device is plugged in again, even if it gets the same path and numbers. */
  readonly inode: number;
}

export interface UsbDevice {
  readonly usb: string;
  readonly serial: string;
  readonly title: string;
  readonly isHub: boolean;
  /** The one that programs usually open comes first. */
  readonly files: () => readonly DeviceFile[];
}

export interface MachineDevices {
  readonly usb: () => readonly UsbDevice[];
  /** Returns the devices at a path, in a folder, or with a pattern. Links inside a folder are left out. */
  readonly at: (pattern: string) => readonly DeviceFile[];
  /** False for the serial ports that the kernel creates without hardware. */
  readonly isPresent: (file: string) => boolean;
}

const usualOrder = [
  /^\/dev\/tty/,
  /^\/dev\/video/,
  /^\/dev\/usb\/lp/,
  /^\/dev\/hidraw/,
  /^\/dev\/input\/event/,
];

/** @param root tests have their own /dev and /sys there */
export function machineDevices(root = '/'): MachineDevices {
  const real = (name: string): string => path.join(root, name);
  const at = (name: string): readonly DeviceFile[] =>
    orNone(() => {
      const status = statSync(real(name));
      if (status.isCharacterDevice()) return [{ path: name, ...numbersOf(status.rdev), inode: status.ino }];
      if (!status.isDirectory()) return [];
      const inside = readdirSync(real(name)).map((entry) => path.join(name, entry));
      return inside
        .sort()
        .flatMap((one) => orNone(() => (lstatSync(real(one)).isSymbolicLink() ? [] : at(one))));
    });
  const filesBelow = (directory: string): readonly DeviceFile[] =>
    orNone(() => {
      const name = /^DEVNAME=(.+)$/m.exec(attributeOf(directory, 'uevent'))?.[1];
      const inside = readdirSync(directory, { withFileTypes: true })
        .filter((entry) => entry.isDirectory())
        .map((entry) => path.join(directory, entry.name))
        // The devices behind a hub are not part of it.
        .filter((one) => attributeOf(one, 'idVendor') === '');
      return [...(name === undefined ? [] : at(`/dev/${name}`)), ...inside.sort().flatMap(filesBelow)];
    });
  const usbAt = (name: string): readonly UsbDevice[] =>
    orNone(() => {
      const directory = realpathSync(real(`/sys/bus/usb/devices/${name}`));
      const read = (attribute: string): string => attributeOf(directory, attribute);
      const [usb, serial] = [`${read('idVendor')}:${read('idProduct')}`, read('serial')];
      const title = `${read('manufacturer')} ${read('product')}`.trim();
      const files = () => filesBelow(directory).toSorted((a, b) => rankOf(a) - rankOf(b));
      return [{ usb, serial, title, isHub: read('bDeviceClass') === '09', files }];
    });
  return {
    isPresent: (file) => attributeOf(real(`/sys/class/tty/${path.basename(file)}`), 'type') !== '0',
    // Names with a colon are interfaces.
    usb: () =>
      orNone(() =>
        readdirSync(real('/sys/bus/usb/devices'))
          .filter((name) => !name.includes(':'))
          .sort()
          .flatMap(usbAt),
      ),
    at: (pattern) =>
      pattern.includes('*')
        ? globSync(real(pattern))
            .sort()
            .flatMap((file) => at(path.join('/', path.relative(root, file))))
        : at(path.join(pattern, '.')),
  };
}

/** The encoding of `dev_t` in Linux. */
function numbersOf(device: number): Pick<DeviceFile, 'major' | 'minor'> {
  return { major: (device >>> 8) & 0xfff, minor: (device & 0xff) | ((device >>> 12) & 0xfff00) };
}

function rankOf(file: DeviceFile): number {
  const rank = usualOrder.findIndex((pattern) => pattern.test(file.path));
  return rank < 0 ? usualOrder.length : rank;
}

function attributeOf(directory: string, name: string): string {
  return readOrEmpty(path.join(directory, name)).trim();
}

/** A device can disappear at any moment. */
function orNone<Item>(read: () => readonly Item[]): readonly Item[] {
  return orNull(read) ?? [];
}
