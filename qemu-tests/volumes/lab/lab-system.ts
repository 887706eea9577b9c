/** Adds to the files of local nodes what they need to run under user-mode Linux. */
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { openCache } from '../../../image/base/cache/cache.ts';
import { run } from '../../../image/base/process/run.ts';
import { findToolchain } from '../../../image/builder/binary/static/toolchain.ts';
import { buildNative } from '../../../image/builder/native/build.ts';
import { debianFiles } from '../../../image/builder/packages/testing/debian-programs.ts';
import { addLibraries } from '../../../image/builder/root/libraries.ts';
import { placeNativePrograms } from '../../../image/builder/root/native-programs.ts';
import { placeCopy, placeLink, placeText } from '../../../image/builder/root/place.ts';
import { hostArchitecture } from '../../../image/builder/tools/tools.ts';
import { provideAgent } from '../../../image/local/up/agent-bundles.ts';
import { unitEnvironment } from '../../../image/local/up/agent-environment.ts';
import { agentDirectory } from '../../../image/local/up/cluster-plan.ts';
import { commands } from '../../../image/local/up/local-node.ts';
import { linkTree } from '../../../image/local/up/node-programs.ts';
import { localVariables } from '../../../runtime/base/local-node.ts';

const guest = path.join(import.meta.dirname, 'guest');
const engineSettings = 'usr/lib/trivet/containerd.toml';
const programs = [
  'usr/bin/linux.uml',
  'usr/bin/kmod',
  'usr/lib/drbd/drbdsetup-84',
  ...['drbdmeta', 'mke2fs', 'e2fsck'].map((name) => `usr/sbin/${name}`),
];
/**
 * This kernel has neither WireGuard nor nftables for IP, so these programs do nothing. The tunnel's interface
 * is a plain Ethernet link, over which the agent's own routes work.
 */
const standIns = {
  'usr/bin/wireguard-go': '',
  'usr/bin/wg': 'exec /bin/cat >/dev/null',
  'usr/sbin/nft': 'exec /bin/cat >/dev/null',
};

export async function placeLabSystem(system: string): Promise<void> {
  const debian = await debianFiles('user-mode-linux', 'drbd-utils', 'e2fsprogs', 'kmod');
  for (const file of programs) await placeCopy(system, file, path.join(debian, file), { shared: true });
  await addLibraries(system, programs, [debian], hostArchitecture);
  await linkTree(path.join(system, 'usr/lib/modules'), path.join(debian, 'usr/lib/uml/modules'));
  await placeLink(system, 'usr/sbin/modprobe', '../bin/kmod');
  await placeCopy(system, 'usr/share/factory/etc/mke2fs.conf', path.join(debian, 'etc/mke2fs.conf'));
  await placeText(
    system,
    'usr/lib/modprobe.d/drbd.conf',
    'options drbd minor_count=2 usermode_helper=/usr/lib/trivet/drbd-handler\n',
  );
  // Use the image's own settings, with crun, whatever cgroups this computer has.
  await placeText(
    system,
    engineSettings,
    await readFile(new URL(`../../../image/builder/root/files/${engineSettings}`, import.meta.url)),
  );

  // The switch needs the real program.
  await placeCopy(system, 'usr/lib/lab/nft', path.join(system, 'usr/sbin/nft'));
  for (const [file, line] of Object.entries(standIns))
    await placeText(system, file, `#!/bin/sh\n${line}\n`, 0o755);
  for (const name of ['init', 'serve-command', 'shut-down', 'save-code.cjs'])
    await placeCopy(system, `usr/lib/lab/${name}`, path.join(guest, name));
  const script = new URL('../../../runtime/components/storage/scripts/stop-replicas', import.meta.url);
  const stopReplicas = (await readFile(script, 'utf8')).replace('/usr/bin/busybox sh', '/bin/sh');
  await placeText(system, 'usr/lib/trivet/stop-replicas', stopReplicas, 0o755);
  await compileWriter(path.join(system, 'usr/lib/lab/writer'));
  const { c } = await findToolchain(hostArchitecture);
  const library = [
    path.join(import.meta.dirname, 'disk-cache.c'),
    '-o',
    path.join(system, 'usr/lib/lab/disk-cache.so'),
  ];
  await run(c, ['-O2', '-Wall', '-shared', '-fPIC', '-nostdlib', '-Wl,-z,now', '-D_GNU_SOURCE', ...library]);
  await placeCommands(system);
}

export async function compileWriter(output: string): Promise<void> {
  const { c } = await findToolchain(hostArchitecture);
  await run(c, ['-O2', '-Wall', '-static', '-D_GNU_SOURCE', path.join(guest, 'writer.c'), '-o', output]);
}

/** Replaces the agent and the helper with those of this checkout. */
export async function replaceCode(system: string): Promise<void> {
  const cache = openCache();
  await linkTree(path.join(system, agentDirectory), await provideAgent(cache));
  await placeNativePrograms(system, (await buildNative({ cache, architecture: hostArchitecture })).native);
  await placeCommands(system);
}

async function placeCommands(system: string): Promise<void> {
  const unit = unitEnvironment();
  const environment = Object.entries({
    ...unit,
    NODE_OPTIONS: `${unit.NODE_OPTIONS} --require /usr/lib/lab/save-code.cjs`,
    [localVariables.power]: '1',
    NODE_COMPILE_CACHE: '/outside/compiled',
  }).map(([name, value]) => `export ${name}='${value}'\n`);
  const { helper, containerd, agent } = commands;
  for (const [name, script] of Object.entries({ helper, containerd, agent: environment.join('') + agent }))
    await placeText(system, `usr/lib/lab/programs/${name}`, `${script}\n`);
}
