/**
 * Installs stock Debians with mmdebstrap, which needs root. The packages' scripts run, except for another
 * architecture than the host's. Each system has the shell of `foreign-machine.ts`.
 */
import { execFile } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';
import { promisify } from 'node:util';
import { type ArchitectureName, architectureOf } from '../../../image/base/architecture.ts';
import { cached, cacheKey, openCache } from '../../../image/base/cache/cache.ts';
import { openApt } from '../../../image/builder/packages/apt.ts';
import { kernelVersionOf } from '../../../image/builder/root/modules.ts';
import { toolsFor } from '../../../image/builder/tools/provide-tools.ts';
import { hostArchitecture, runTool, type Tools } from '../../../image/builder/tools/tools.ts';
import type { BootImage } from '../../../image/local/qemu/machine/image.ts';
import { makeInitrd } from '../../bench/stock-initrd.ts';
import { addTestShell } from './foreign-machine.ts';

export interface StockSystem {
  readonly suite: 'bullseye' | 'bookworm' | 'trixie';
  readonly architecture: ArchitectureName;
  /** In addition to a minimal server's. */
  readonly packages: readonly string[];
  /** Runs in the system, after its installation. */
  readonly script?: string;
  readonly kernelWords?: string;
}

export const whyNoStockSystems = process.getuid?.() !== 0 && 'mmdebstrap needs root';

const serverPackages =
  'systemd-sysv udev dbus kmod iproute2 procps python3 curl busybox-static tiny-initramfs'.split(' ');
const sizeBytes = 4 * 2 ** 30;
const dhcp = '[Match]\nName=eth0\n\n[Network]\nDHCP=yes\n';

export async function makeStockSystem(system: StockSystem): Promise<BootImage> {
  const { kernelWords = '', ...installed } = system;
  const key = cacheKey([installed, serverPackages, 1]);
  const directory = await cached(openCache(), 'stock-systems', key, (output) => install(system, output));
  const [file, kernelFile, initrdFile] = ['disk', 'kernel', 'initrd'].map((name) =>
    path.join(directory, name),
  );
  const { name: architecture, console } = architectureOf(system.architecture);
  const commandLine = `ro console=${console} quiet panic=10 net.ifnames=0 TERM=dumb ${kernelWords}`;
  const direct = { kernelFile: kernelFile!, initrdFile: initrdFile!, commandLine };
  return { file: file!, sizeBytes, architecture, bootChain: 'systemd-boot', direct };
}

async function install({ suite, packages, script, ...system }: StockSystem, output: string): Promise<void> {
  const architecture = architectureOf(system.architecture);
  const isForeign = architecture.name !== hostArchitecture.name;
  const at = (name: string): string => path.join(output, name);
  const root = at('root');
  const { mirrors } = await openApt(openCache(), architecture.debian);
  const names = [...serverPackages, ...packages, architecture.kernelPackages.cloud];
  await run('unshare', [
    '--mount',
    'mmdebstrap',
    '--mode=root',
    `--architectures=${architecture.debian}`,
    ...(isForeign ? ['--variant=extract', '--include=?essential'] : ['--variant=minbase']),
    ...(script === undefined ? [] : [`--chrooted-customize-hook=${script}`]),
    `--include=${names}`,
    suite,
    root,
    (await mirrors.find('debian')).url,
  ]);
  const tools = await toolsFor(openCache(), null);
  const kernelVersion = await kernelVersionOf(root);
  if (isForeign) await replaceScripts(root, tools, kernelVersion);
  configure(root, packages.includes('network-manager'));
  fs.copyFileSync(path.join(root, `boot/vmlinuz-${kernelVersion}`), at('kernel'));
  fs.writeFileSync(at('initrd'), await makeInitrd(tools, root, '/dev/vda'));
  await run('mke2fs', ['-q', '-t', 'ext4', '-d', root, at('disk'), `${sizeBytes / 1024}k`]);
  fs.rmSync(root, { recursive: true });
}

/** Performs the few steps of the packages' scripts without which the system would not start. */
async function replaceScripts(root: string, tools: Tools, kernelVersion: string): Promise<void> {
  for (const name of ['passwd', 'group'])
    fs.copyFileSync(path.join(root, `usr/share/base-passwd/${name}.master`), path.join(root, 'etc', name));
  await runTool(tools, 'systemd-sysusers', [`--root=${root}`]);
  await runTool(tools, 'depmod', ['-b', root, '-m', '/usr/lib/modules', kernelVersion]);
  fs.symlinkSync('mawk', path.join(root, 'usr/bin/awk'));
}

/** Does what Debian's installer would do. */
function configure(root: string, hasNetworkManager: boolean): void {
  const write = (name: string, text: string): void => {
    fs.mkdirSync(path.dirname(path.join(root, name)), { recursive: true });
    fs.writeFileSync(path.join(root, name), text);
  };
  write('etc/fstab', '/dev/vda / ext4 rw 0 0\n');
  write('etc/hostname', 'debian\n');
  write('etc/resolv.conf', 'nameserver 10.77.0.3\n');
  write('etc/machine-id', '');
  addTestShell(root);
  if (hasNetworkManager) return;
  write('etc/systemd/network/eth0.network', dhcp);
  write('etc/systemd/system/multi-user.target.d/network.conf', '[Unit]\nWants=systemd-networkd.service\n');
}

function run(program: string, words: readonly string[]): Promise<unknown> {
  // The kernel's package would make an initrd, which takes long and is not used.
  return promisify(execFile)(program, words, { env: { ...process.env, INITRD: 'No' }, maxBuffer: 2 ** 26 });
}
