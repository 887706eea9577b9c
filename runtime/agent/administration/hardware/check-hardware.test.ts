import { readdirSync } from 'node:fs';
import t from 'tap';
import { checkHardware } from './check-hardware.ts';
import { checkDisk, judgeSyncs } from './disk.ts';

const board: Readonly<Record<string, string>> = {
  '/sys/firmware/devicetree/base/model': 'Some\x1bBoard\0',
  '/sys/bus/platform/devices/a/modalias': 'of:NethernetT(null)Ccdns,macb',
  '/sys/bus/pci/devices/bridge/modalias': 'pci:v1bc06sc00',
  '/sys/bus/pci/devices/disk/modalias': 'pci:v2bc01sc08',
  '/sys/bus/pci/devices/disk/driver': '',
  '/sys/class/hwmon/hwmon0/name': 'coretemp',
  '/sys/class/hwmon/hwmon0/temp1_input': '85000',
  '/sys/class/hwmon/hwmon1/in0_lcrit_alarm': '1',
  '/sys/class/net/eth0/device/uevent': 'DRIVER=igc\n',
  '/sys/class/net/eth0/carrier': '1\n',
  '/sys/class/net/eth0/speed': '100\n',
};

t.test('checkHardware names the problems of a board, and leaves no file', async (t) => {
  const directory = t.testdir({});
  const findings = await checkHardware(directory, 500, {
    read: (file) => board[file] ?? '',
    list: (parent) => [
      ...new Set(Object.keys(board).flatMap((file) => file.split(`${parent}/`)[1]?.split('/')[0] ?? [])),
    ],
  });
  const report = findings.map(({ result, topic, text }) => `${result} ${topic} ${text}`).join('\n');
  for (const line of [
    'note machine Some Board,',
    'warning driver none for the network device of:',
    'warning watchdog none',
    'note clock no hardware clock',
    'warning temperature coretemp: 85 °C',
    'warning power',
    'warning link eth0 (igc): 100 Mbit/s',
  ])
    t.match(report, line);
  t.notMatch(report, 'pci:');
  t.strictSame(readdirSync(directory), []);
  t.match(await checkDisk(`${directory}/missing`, 500), { result: 'warning', text: /ENOENT/ });
});

t.test('judgeSyncs forgives one slow sync', async (t) => {
  t.equal(judgeSyncs([1, 900, 166], 500).result, 'ok');
  t.equal(judgeSyncs([1, 900, 167], 500).result, 'warning');
  t.equal(judgeSyncs([4_000], 500).result, 'warning');
});
