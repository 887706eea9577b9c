/** A pod reads from a USB serial device, which is plugged in again, and moves between two machines. */
import { createServer } from 'node:net';
import path from 'node:path';
import t, { type Test } from 'tap';
import { waitForCluster } from '../../image/local/qemu/lab/observe.ts';
import { copyOperatorKey } from '../kubectl-command.ts';
import { inspectSite, patiently, reachNode, type SiteNode } from './testing/operated-site.ts';
import { calm, formingLimitSeconds, stageImage, stageLab } from './testing/stage.ts';

t.setTimeout(3_600_000);

const image = await stageImage('qemu-tests/scenarios/testing/devices.yaml');
const lab = stageLab(t, image, { ...calm, direct: true, memoryMebibytes: 1_024 });
const gateway = await lab.addGateway(2);

/** The meter sends this line every second. */
let reading = '';
const socket = path.join(lab.directory, 'meter.sock');
const meter = createServer((line) => {
  const timer = setInterval(() => line.write(`${reading}\n`), 1_000).unref();
  line.on('error', () => {}).on('close', () => clearInterval(timer));
  line.resume().unref();
});
meter.listen(socket).unref();

const hardware = ['-device', 'qemu-xhci', '-chardev', `socket,id=line,path=${socket}`];
const stick = { driver: 'usb-serial', id: 'stick', chardev: 'line', serial: 'A0017' };
const machines = [await lab.addMachine(), await lab.addMachine()];
await Promise.all(machines.map((machine) => machine.powerOn({ extraArguments: hardware })));
await waitForCluster(machines, formingLimitSeconds);
const keys = copyOperatorKey(lab.directory);
const first = await reachNode({ lab, gateway, keys }, machines[0]!);
const second = await reachNode({ lab, gateway, keys }, machines[1]!);
t.teardown(async () => {
  if (!t.passing()) await inspectSite(t, { lab, nodes: [first, second] });
});

const readLog = () => first.kubectl('logs', '--selector=app=reader', '--tail=1000');
const describeReader = (fields: string) =>
  first.kubectl('get', 'pods', '--selector=app=reader', `--output=jsonpath={.items[*].${fields}}`);
const untilStatus = (what: string, isReached: (status: string) => boolean) =>
  patiently(what, async () => (isReached(await first.trivet('status').catch(String)) ? true : null));

async function untilRead(t: Test, text: string, node: SiteNode): Promise<void> {
  reading = text;
  await patiently(
    `the pod has read "${text}"`,
    async () => ((await readLog()).includes(text) ? true : null),
    /waiting to start|not found|is terminated|unable to|refused|error dialing|cannot be reached|EOF/i,
  );
  t.equal(await describeReader('spec.nodeName'), node.name, text);
}

await t.test('a pod follows its device', { timeout: 3_600_000 }, async (t) => {
  await untilStatus('the status misses the device', (status) => /meter is not plugged/.test(status));
  await first.machine.plug(stick);
  await untilRead(t, 'plugged in', first);
  t.match(await readLog(), /^\+0530$/m, 'the pod has the time zone of the recipe');
  t.match(await second.trivet('devices'), /\/dev\/ttyUSB0 +meter +\{ usb: "0403:6001", serial: "A0017" \}/);

  await first.kubectl('rollout', 'status', 'daemonset/other', '--timeout=900s');
  const place = [`--field-selector=spec.nodeName=${first.name}`, '--output=name'];
  const other = (await first.kubectl('get', 'pods', '--selector=app=other', ...place)).trim();
  const script = 'ls /dev/meter /dev/ttyUSB0; mknod /dev/own c 188 0 && head -n 1 /dev/own; true';
  t.match(
    await first.kubectl('exec', other, '--', '/usr/bin/busybox', 'sh', '-c', `exec 2>&1; ${script}`),
    /meter: No such file.*ttyUSB0: No such file.*own: Operation not permitted/s,
    'another pod cannot open it, not even as root',
  );

  const pod = await describeReader('metadata.name');
  await first.machine.unplug(stick.id);
  await untilStatus('the status misses the device', (status) => /meter is not plugged/.test(status));
  await first.machine.plug(stick);
  await untilRead(t, 'plugged in again', first);
  t.equal(await describeReader('metadata.name'), pod, 'only its container has restarted');

  await first.machine.unplug(stick.id);
  await second.machine.plug(stick);
  await untilRead(t, 'moved', second);

  await second.machine.cutPower();
  const { driver, ...properties } = stick;
  const plugged = [driver, ...Object.entries(properties).map((pair) => pair.join('='))].join(',');
  await second.machine.powerOn({ extraArguments: [...hardware, '-device', plugged] });
  await untilRead(t, 'after a power cut', second);
  await untilStatus('the status has no word of the device', (status) => !/meter|Error/.test(status));
});
