/**
 * `trivet factory install` installs and tests a rack beside the factory's own dnsmasq. Both run in network
 * namespaces whose only card is on a private switch. Needs root.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { openCache } from '../../image/base/cache/cache.ts';
import { sha256OfFile } from '../../image/builder/disk/write-disk.ts';
import { installerNeeds } from '../../image/builder/installer/needs.ts';
import { toolsFor } from '../../image/builder/tools/provide-tools.ts';
import { loaderCommand } from '../../image/builder/tools/tools.ts';
import { bootPackages } from '../../image/fleet/factory/line/offer-boot.ts';
import { waitForHa } from '../../image/local/qemu/lab/observe.ts';
import { waitUntil } from '../../image/local/qemu/lab/wait.ts';
import type { Machine } from '../../image/local/qemu/machine/machine.ts';
import { VirtualSwitch } from '../../image/local/qemu/switch/virtual-switch.ts';
import { trivet } from '../trivet-command.ts';
import { calm, formingLimitSeconds as limitSeconds, recipe, stageImage, stageLab } from './testing/stage.ts';

const timeout = 9_000_000;
t.setTimeout(timeout);

const asRoot = { timeout, skip: process.geteuid?.() !== 0 && 'network namespaces need root' };

/** Plugs the namespace's card into the switch, with QEMU as the cable. All processes end with the shell. */
const plugIn = `set -eu; socket=$1 address=$2; shift 2
ip link set lo up; ip tuntap add line0 mode tap; ip address add "$address/24" dev line0; ip link set line0 up
qemu-system-x86_64 -machine none -nodefaults -display none -netdev tap,id=a,ifname=line0,script=no,downscript=no \\
  -netdev "stream,id=b,server=off,addr.type=unix,addr.path=$socket" \\
  -netdev hubport,id=c,hubid=0,netdev=a -netdev hubport,id=d,hubid=0,netdev=b 2>/dev/null &
until ip link show line0 | grep -q 'state UP'; do sleep 0.1; done
"$@"`;

t.test('a rack is installed and tested over the network, and forms its cluster later', asRoot, async (t) => {
  const image = await stageImage('image/builder/installer/testing/installer.yaml');
  const lab = stageLab(t, image, { ...calm, memoryMebibytes: 1024 });
  const at = (name: string): string => path.join(lab.directory, name);
  writeFileSync(at('serials'), 'PC-n1\nPC-n2\nPC-n3\n');
  const devices = ['--serials', at('serials'), '--prefix', 'pos', '--key', at('key')];
  await trivet(['factory', 'batch', recipe, '--development', '--out', at('batch'), ...devices]);
  // The namespace cannot download the command's programs.
  const { tree } = await toolsFor(openCache(), null, [...installerNeeds.tools, ...bootPackages]);

  mkdirSync(at('line'));
  const line = new VirtualSwitch({ directory: at('line') });
  t.teardown(() => line.close());
  const runOnSwitch = async (name: string, address: string, command: readonly string[]) => {
    const namespaces = ['unshare', '--net', '--pid', '--fork', '--kill-child', 'sh', '-c', plugIn, 'sh'];
    const words = ['--pdeathsig', 'KILL', ...namespaces, await line.addPort(name), address, ...command];
    const child = spawn('setpriv', words, { stdio: ['ignore', 'pipe', 'pipe'] });
    t.teardown(() => void child.kill('SIGKILL'));
    let output = '';
    for (const stream of [child.stdout, child.stderr])
      stream.setEncoding('utf8').on('data', (text: string) => {
        output += text;
        t.comment(`${name}: ${text.trimEnd()}`);
      });
    const ended = once(child, 'close');
    return { output: () => output, ended, hasEnded: () => child.stdout.closed && child.stderr.closed };
  };
  const settings =
    '--conf-file=/dev/null --no-daemon --port=0 --leasefile-ro --dhcp-range=192.0.2.100,192.0.2.199';
  const dnsmasq = [...loaderCommand(tree), path.join(tree, 'usr/sbin/dnsmasq'), ...settings.split(' ')];
  await runOnSwitch('dhcp', '192.0.2.1', dnsmasq);
  const command = await runOnSwitch('laptop', '192.0.2.2', [
    process.execPath,
    'image/main.ts',
    'factory',
    'install',
    at('batch'),
    '--interface',
    'line0',
    '--installer',
    image.file.replace(/raw$/, 'iso'),
  ]);
  const untilShown = async (pattern: RegExp): Promise<void> => {
    const report = () => `${command.output()}\n${lab.report()}`;
    const what = `the table shows ${pattern}`;
    await waitUntil({ what, limitSeconds, pauseMilliseconds: 100, report }, async () => {
      return pattern.test(command.output()) || command.hasEnded() || null;
    });
    if (!pattern.test(command.output())) throw new Error(`The command has ended.\n${report()}`);
  };
  await untilShown(/0 of 3 passed/);

  writeFileSync(at('blank'), '');
  truncateSync(at('blank'), 2 ** 30);
  const blank = { image: { ...image, file: at('blank') }, diskBytes: 2 ** 30 };
  const uefi = await lab.addMachine({ ...blank, diskBus: 'nvme' });
  const bios = await lab.addMachine({ ...blank, diskBus: 'sata', hasBios: true });
  const [cut, stranger] = [await lab.addMachine(blank), await lab.addMachine(blank)];
  const rack = [uefi, bios, cut];
  const serialOf = ({ name }: Machine) => ['-smbios', `type=1,serial=PC-${name}`];
  const startInFactory = async (machine: Machine): Promise<void> => {
    const { name } = machine;
    const cable = `stream,id=line,server=off,addr.type=unix,addr.path=${await line.addPort(name)}`;
    // UEFI has its own PXE. The firmware always prefers the network.
    const card = `virtio-net-pci,netdev=line,mac=52:54:00:00:01:0${name.at(-1)},bootindex=0${machine === bios ? '' : ',romfile='}`;
    await machine.powerOn({ extraArguments: ['-netdev', cable, '-device', card, ...serialOf(machine)] });
  };

  const untouched = await sha256OfFile(stranger.diskFile);
  await Promise.all([uefi, bios, stranger].map(startInFactory));
  // As after a repair with a new card, the disk then has a token that the command has forgotten.
  const repaired = untilShown(/PC-n2 .*(installed|starting)/).then(async () => {
    await bios.cutPower();
    const [, { id }] = JSON.parse(readFileSync(at('batch/devices.json'), 'utf8')).devices;
    rmSync(at(`batch/installation/${id}.json`));
    await startInFactory(bios);
  });
  await untilShown(/not in the batch: PC-n4/);
  await untilShown(/PC-n[12] .*installing/);
  await stranger.cutPower();
  t.equal(await sha256OfFile(stranger.diskFile), untouched, 'the fourth machine keeps its disk');
  await startInFactory(cut);
  const isWriting = async () => cut.console.tail(5).includes('Writing: 20') || null;
  await waitUntil({ what: 'the third machine writes', limitSeconds, pauseMilliseconds: 20 }, isWriting);
  await cut.cutPower();
  await startInFactory(cut);
  await repaired;
  await untilShown(/3 of 3 passed/);
  t.strictSame(await command.ended, [0, null]);
  t.match(cut.console.lines.join('\n'), 'has an unfinished installation');
  await waitUntil(
    { what: 'all are off', limitSeconds },
    async () => rack.every((one) => !one.isRunning) || null,
  );
  for (const machine of rack)
    t.notMatch(machine.console.lines.join('\n'), 'status |', 'the units of a node were skipped');
  const record = readFileSync(at('batch/installations.csv'), 'utf8');
  for (const number of [1, 2, 3])
    t.match(record, new RegExp(`^PC-n${number},[\\w-]+,pos-000${number},installer [\\d.]+,passed,`, 'm'));

  await Promise.all(rack.map((machine) => machine.powerOn({ extraArguments: serialOf(machine) })));
  await waitForHa(rack, { limitSeconds });
  for (const [index, machine] of rack.entries())
    t.equal((await machine.request('status')).self.name, `pos-000${index + 1}`, 'it has its own bundle');
});
