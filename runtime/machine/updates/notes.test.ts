import { utimesSync, writeFileSync } from 'node:fs';
import t from 'tap';
import { devicePaths } from './device.ts';
import { countNetworkDevices, readBefore } from './notes.ts';

t.test('countNetworkDevices counts only devices with a driver', async (t) => {
  const networkDevices = t.testdir({
    eth0: { device: {} },
    eth1: { device: {} },
    lo: {},
    wg0: {},
    pod0123456789a: {},
  });
  t.equal(countNetworkDevices({ ...devicePaths, networkDevices }), 2);
});

t.test('readBefore finds out whether version 0.2.0 ran containers', async (t) => {
  const directory = t.testdir({
    notes: { 'before.json': '{"wasMember":true,"networkDevices":1}' },
    trivet: {},
  });
  const ran = () => readBefore({ ...devicePaths, notes: `${directory}/notes` })?.ranContainers;
  const key = `${directory}/trivet/wireguard.key`;
  t.equal(ran(), false);
  writeFileSync(key, '');
  utimesSync(key, 4e9, 4e9);
  t.equal(ran(), false, 'the version on trial has made this key');
  utimesSync(key, 1, 1);
  t.equal(ran(), true);
});
