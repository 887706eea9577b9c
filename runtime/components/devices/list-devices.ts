/** Answers `trivet devices`, by asking all nodes. */
import { timeoutSignal } from '../../base/host/time.ts';
import { messageOf } from '../../base/message-of.ts';
import type { DeviceDefinition } from '../../config/devices-schema.ts';
import { findUnits } from '../../kubernetes/node/devices/named/find-units.ts';
import {
  type DeviceFile,
  type MachineDevices,
  machineDevices,
} from '../../kubernetes/node/devices/named/machine-devices.ts';
import type { NodeServices } from '../component.ts';
import { deviceCalls, type PluggedDevice } from './calls.ts';

export interface SiteDevices {
  readonly devices: readonly (PluggedDevice & { readonly node: string })[];
  /** A sentence for each node whose devices are missing. */
  readonly warnings: readonly string[];
}

type Definitions = ReadonlyMap<string, DeviceDefinition>;

const limitMilliseconds = 10_000;
/** The devices that are built in. Programs open several files of a folder, so it is one device. */
const builtIn = [
  ['graphics', '/dev/dri'],
  ['keyboards and touch screens', '/dev/input'],
  ['sound', '/dev/snd'],
  ['camera', '/dev/video*'],
  ['GPIO', '/dev/gpiochip*'],
  ['I2C bus', '/dev/i2c-*'],
  ['SPI bus', '/dev/spidev*'],
  ['serial port', '/dev/ttyAMA*'],
  ['serial port', '/dev/ttyS*'],
] as const;

export async function listSite(site: NodeServices, definitions: Definitions): Promise<SiteDevices> {
  const { self, nodes, leader } = await site.status();
  const warnings = leader === null ? [`Without a quorum, only the devices of ${self.name} are known.`] : [];
  const others = leader === null ? [] : nodes.filter(({ id, isWitness }) => id !== self.id && !isWitness);
  const lists = others.map(async ({ name: node }) => {
    try {
      const found = await deviceCalls.send(site, node, 'devices.list', {}, timeoutSignal(limitMilliseconds));
      return found.map((one) => ({ ...one, node }));
    } catch (error) {
      warnings.push(`The devices of ${node} are missing. ${messageOf(error)}`);
      return [];
    }
  });
  const own = listOwn(definitions).map((one) => ({ ...one, node: self.name }));
  const devices = [...own, ...(await Promise.all(lists)).flat()];
  return { devices: devices.toSorted((a, b) => a.node.localeCompare(b.node)), warnings };
}

export function listOwn(
  definitions: Definitions,
  machine: MachineDevices = machineDevices(),
): PluggedDevice[] {
  const named = [...definitions].map(([name, definition]) => {
    const files = findUnits(name, definition, machine).flatMap((unit) => unit.files);
    return { name, inodes: new Set(files.map(({ inode }) => inode)) };
  });
  const describe = (title: string, files: readonly DeviceFile[], selector: PluggedDevice['selector']) => ({
    title,
    selector,
    files: files.map(({ path }) => path),
    names: named.filter(({ inodes }) => inodes.has(files[0]?.inode ?? -1)).map(({ name }) => name),
  });
  const ofUsb = machine
    .usb()
    .filter(({ isHub }) => !isHub)
    .map(({ title, files, usb, serial }) => describe(title, files(), { usb, ...(serial && { serial }) }));
  const others = builtIn.flatMap(([title, pattern]) => {
    const files = machine.at(pattern).filter(({ path }) => machine.isPresent(path));
    if (!pattern.includes('*')) return files.length === 0 ? [] : describe(title, files, { path: pattern });
    return files
      .filter(({ path }) => !ofUsb.some((one) => one.files.includes(path)))
      .map((file) => describe(title, [file], { path: file.path }));
  });
  return [...ofUsb, ...others];
}
