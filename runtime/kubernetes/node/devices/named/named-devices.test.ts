import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import t, { type Test } from 'tap';
import { realClock } from '../../../../base/clock.ts';
import { createLog } from '../../../../base/logging/log.ts';
import { type DeviceDefinition, deviceObject, readDeviceObject } from '../../../../config/devices-schema.ts';
import { until } from '../../../../testing/until.ts';
import type { Pod } from '../../../api/schemas/generated/types/api-core-v1.ts';
import { openInformers } from '../../../client/machinery/informers.ts';
import { resources } from '../../../client/object-ref.ts';
import { whyNoContainers } from '../../engine/testing/engine.ts';
import { openNode } from '../../testing/open-node.ts';
import { NodeDevices } from '../node-devices.ts';
import { findUnits } from './find-units.ts';
import { machineDevices } from './machine-devices.ts';
import { NamedDevices, type NamedDevicesOptions } from './named-devices.ts';

t.setTimeout(180_000);

/** A machine whose sticks are links to the host's /dev/zero or /dev/full. */
function openMachine(t: Test) {
  // The API server of the test needs its directory.
  const root = mkdtempSync(path.join(tmpdir(), 'machine-'));
  t.teardown(() => rmSync(root, { recursive: true }));
  mkdirSync(path.join(root, 'dev'));
  const plug = (port: string, serial: string, name: string, behind: string): void => {
    const device = path.join(root, 'sys/bus/usb/devices', port);
    mkdirSync(path.join(device, `${port}:1.0/tty`), { recursive: true });
    const files = {
      idVendor: '10c4',
      idProduct: 'ea60',
      serial,
      [`${port}:1.0/tty/uevent`]: `DEVNAME=${name}`,
    };
    for (const [file, text] of Object.entries(files)) writeFileSync(path.join(device, file), `${text}\n`);
    symlinkSync(behind, path.join(root, 'dev', name));
  };
  const unplug = (port: string, name: string): void => {
    rmSync(path.join(root, 'sys/bus/usb/devices', port), { recursive: true });
    rmSync(path.join(root, 'dev', name));
  };
  return { machine: machineDevices(root), plug, unplug };
}

t.test('findUnits selects devices by USB id, serial number, path and pattern', async (t) => {
  const { machine, plug } = openMachine(t);
  plug('1-1', 'A', 'ttyUSB0', '/dev/zero');
  plug('1-2', 'B', 'ttyUSB1', '/dev/full');
  const find = (definition: DeviceDefinition) =>
    findUnits('stick', definition, machine).map(({ files }) =>
      files.map((file) => `${file.path} ${file.major}:${file.minor}`).join(', '),
    );
  const [a, b] = ['/dev/ttyUSB0 1:5, /dev/stick 1:5', '/dev/ttyUSB1 1:7, /dev/stick 1:7'];
  t.same(find({ usb: '10C4:EA60' }), [a, b]);
  const listed = readDeviceObject(deviceObject('stick', { usb: ['1a6e:089a', '10c4:ea60'] }));
  t.same(find(listed.definition!), [a, b], 'a device may have any id of a list');
  t.same(find({ serial: 'B' }), [b]);
  t.same(find({ usb: '10c4:0000', serial: 'B' }), []);
  t.same(find({ path: '/dev/ttyUSB1', as: '/dev/line' }), ['/dev/line 1:7']);
  t.same(find({ path: '/dev/ttyUSB*' }), ['/dev/ttyUSB0 1:5, /dev/ttyUSB1 1:7']);
  t.same(find({ path: ['/dev/ttyUSB0', '/dev/absent'] }), []);
});

t.test(
  'a container waits for its device, and follows its changes',
  { skip: whyNoContainers() },
  async (t) => {
    const { machine, plug, unplug } = openMachine(t);
    const ending = new AbortController();
    const common = { clock: realClock, log: createLog(() => {}), signal: ending.signal };
    t.teardown(() => ending.abort());
    let engineVersion = 'containerd://1.6.20';
    const node = await openNode(t, {
      withParts: ({ api, engine }) => {
        const informers = openInformers({ client: api, random: Math.random, ...common });
        const { directory } = engine.containerd;
        const part = { fieldSelector: 'metadata.namespace=d' };
        const named = new NamedDevices({
          definitions: informers.of(resources.configMaps, part) as NamedDevicesOptions['definitions'],
          machine,
          specFile: path.join(directory, 'cdi/devices.json'),
          engineVersion: () => engineVersion,
          ...common,
        });
        const pods = informers.of(resources.pods);
        const { grant } = new NodeDevices({
          kubeletDirectory: directory,
          checkpointFile: path.join(directory, 'devices.json'),
          bootId: 'boot',
          pods: () => pods.lister.all() as unknown as Pod[],
          onChange: () => {},
          named,
          ...common,
        });
        return { namedDevices: named, grantDevices: grant };
      },
    });
    const definition = deviceObject('stick', { serial: 'A', namespaces: ['d'] });
    await node.createObject(resources.configMaps, definition);
    const main = { resources: { limits: { 'devices.trivet/stick': '1' } } };
    await node.create('user', ['sleep', '999'], { main });
    await node.untilEvent(/waiting for devices.trivet\/stick: it is not plugged into this machine/);
    const look = () => node.inMain('user', 'stat -c "%t:%T %a" /dev/stick; head -c 3 /dev/stick | wc -c');

    plug('1-1', 'A', 'ttyUSB0', '/dev/zero');
    await node.untilEvent(/containerd is older than 1.7/);
    engineVersion = 'containerd://1.7.24';
    await node.untilMain('user', { ready: true, restartCount: 0 });
    t.equal(await look(), '1:5 666\n3');
    await node.create('second', ['sleep', '999'], { main });
    await node.untilEvent(/needs 1, but 0 are healthy and free/);
    await node.remove('second', 0);

    node.restartAgent();
    unplug('1-1', 'ttyUSB0');
    await node.untilMain('user', { ready: false });
    plug('1-4', 'A', 'ttyUSB3', '/dev/full');
    await node.untilMain('user', { ready: true, restartCount: 1 });
    t.equal(await look(), '1:7 666\n3');

    const ref = { ...resources.configMaps, namespace: 'd', name: definition.metadata.name };
    await node.api.remove(ref);
    await until('the container has lost its right', async () => {
      const [status] = (await node.statusOf('user')).containerStatuses ?? [];
      return status?.state?.running === undefined;
    });
  },
);
