/** Finds devices without a driver, and names each by its modalias. */
import type { SystemFiles } from '../../../kubernetes/node/stats/system-files.ts';
import { type Finding, judge, note } from './finding.ts';

const buses = ['pci', 'usb', 'virtio', 'sdio', 'vmbus', 'platform'];
/** PCI bridges need no driver. Neither do most platform devices that are not from a device tree. */
const needsNoDriver = /^(pci:.*bc06sc|platform:|acpi:|$)/;
/** The classes of PCI and USB, and the nodes of device trees, that a machine may need for its work. */
const importantKinds = [
  ['storage', /^(pci:.*bc01sc|usb:.*ic08isc|of:Nmmc)/],
  ['network', /^(pci:.*bc02sc00|usb:.*ic02isc0[6D]|of:Nethernet)/],
  ['USB', /^(pci:.*bc0Csc03|of:Nusb)/],
] as const;

export function checkDrivers({ read, list }: SystemFiles): readonly Finding[] {
  const devices = buses.flatMap((bus) =>
    list(`/sys/bus/${bus}/devices`).map((name) => `/sys/bus/${bus}/devices/${name}`),
  );
  const unbound = devices.filter((device) => !list(device).includes('driver'));
  const aliases = new Set(unbound.map((device) => read(`${device}/modalias`)));
  const missing = [...aliases]
    .filter((alias) => !needsNoDriver.test(alias))
    .map((alias) => {
      const kind = importantKinds.find(([, pattern]) => pattern.test(alias))?.[0];
      return kind === undefined
        ? note('driver', `none for ${alias}`)
        : judge('driver', `none for the ${kind} device ${alias}`, 'add its module to kernel.modules');
    });
  return [note('driver', `${devices.length - unbound.length} devices have one`), ...missing];
}
