import t from 'tap';
import { devicePaths } from './device.ts';
import { countNetworkDevices } from './notes.ts';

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
