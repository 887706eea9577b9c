import t from 'tap';
import { smallIndex } from '../testing/small-kernel.ts';
import { describeFindings, isFault, recipeLines } from './advise.ts';
import { checkDevice, type ImageDrivers, type Kernel } from './check-device.ts';
import { parseDeviceList } from './device-list.ts';

const kernel: Kernel = {
  version: '1',
  index: smallIndex,
  hasBuiltIn: () => false,
  firmwareOf: async (file) => (file.includes('bnx2') ? [{ file: 'a.fw', package: 'firmware-bnx2' }] : []),
};
const pasted = `$ lspci -nnk\r
00:17.0 SATA controller [0106]: Advanced Micro Devices, Inc. [AMD] FCH [AHCI mode] [1022:7901] (rev 51)\r
\tSubsystem: Dell Device [1028:0001]
> 0000:00:1f.4 0c05: 8086:54a3
01:00.0 Class 0200: 14e4:164a
/sys/bus/pci/devices/0000:02:00.0/modalias:pci:v0000144Dd0000A808sv0000144Dsd0000A801bc01sc08i02
Bus 001 Device 002: ID 046d:c31c Logitech, Inc. Keyboard K120
note  driver  none for usb:v046DpC31Cd6400dc00dsc00dp00ic03isc01ip01in00`;
const check = (image: ImageDrivers) =>
  Promise.all(parseDeviceList(pasted).devices.map((device) => checkDevice(kernel, image, device)));

t.test(
  'checkDevice wants disks and watchdogs in the initrd, with their partners, and firmware',
  async (t) => {
    const root = ['ahci', 'sd_mod', 'i2c-i801', 'iTCO_wdt', 'bnx2'];
    const verdicts = await check({ root, disk: ['ahci'], watchdog: ['i2c-i801'], packages: [] });
    t.strictSame(
      verdicts.map(({ purpose, state, drivers }) => [purpose, state, ...drivers].join(' ')),
      [
        'disk missing ahci',
        'watchdog missing i2c_i801',
        'network missing bnx2',
        'disk ok nvme',
        'other unknown',
        'other missing usbhid',
      ],
    );
    t.strictSame(recipeLines(verdicts.filter(isFault)), [
      'kernel: { modules: [sd_mod, iTCO_wdt] }',
      'packages: [firmware-bnx2]',
      'debian: { components: [non-free-firmware] }',
    ]);
    t.match(describeFindings(verdicts), /^Not checked: USB 046d:c31c/m);
    const complete = await check({ root, disk: root, watchdog: root, packages: ['firmware-bnx2'] });
    t.strictSame(complete.filter(isFault), []);
  },
);

t.test(
  'parseDeviceList reports the lines of a plain lspci, and reads the kind of a USB controller',
  async (t) => {
    const { devices, linesWithoutIds } = parseDeviceList(
      '00:1a.0 USB controller [0c03]: Intel USB Enhanced Host Controller #2 [8086:1c2d]\n00:1f.4 SMBus: Intel Device 54a3',
    );
    t.match(devices[0]?.alias, /bc0Csc03i20$/);
    t.strictSame(linesWithoutIds, [2]);
  },
);
