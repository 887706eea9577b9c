/**
 * Makes the stock Debian with which Trivet's start is compared. It is similar to a cloud's image: systemd,
 * udev, dbus, networkd, resolved, timesyncd, an SSH server and cloud-init with a local data source. The
 * packages are complete and unchanged, on ext4. The boot loader (systemd-boot) and the kernel are those of
 * Trivet's image. Two things make this system faster than a usual Debian: its initrd only mounts the root
 * (Debian's own does much more), and it has only `packages` and their dependencies.
 */
import { spawnSync } from 'node:child_process';
import { cp, mkdir, readdir, readFile, rm, symlink, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { architectureOf } from '../../image/base/architecture.ts';
import { type Cache, openCache } from '../../image/base/cache/cache.ts';
import { buildEsp } from '../../image/builder/boot/esp.ts';
import { uefiFiles } from '../../image/builder/boot/uefi.ts';
import { buildUki } from '../../image/builder/boot/uki.ts';
import { writeDisk } from '../../image/builder/disk/write-disk.ts';
import { openApt, updateLists } from '../../image/builder/packages/apt.ts';
import { fetchPackages } from '../../image/builder/packages/fetch.ts';
import { resolvePackages } from '../../image/builder/packages/resolve.ts';
import { unpackPackages } from '../../image/builder/packages/unpack.ts';
import { derivedUuid } from '../../image/builder/plan/plan.ts';
import { kernelVersionOf } from '../../image/builder/root/modules.ts';
import { developmentKeys } from '../../image/builder/signing/development-keys.ts';
import { signerOf } from '../../image/builder/signing/signer.ts';
import { targetOf } from '../../image/builder/targets.ts';
import { runTool, type Tools, toolPackages } from '../../image/builder/tools/tools.ts';
import type { BootImage } from '../../image/local/qemu/machine/image.ts';
import { backupSectors } from '../../runtime/base/formats/gpt/gpt.ts';
import { sectorSize } from '../../runtime/base/formats/gpt/layout.ts';
import { makeInitrd } from './stock-initrd.ts';

/**
 * The packages of a cloud's image, and Debian's essential packages. The essential ones must be named, because
 * no package declares a dependency on them.
 */
const packages: readonly string[] = [
  'base-files',
  'base-passwd',
  'bash',
  'bsdutils',
  'coreutils',
  'dash',
  'debianutils',
  'diffutils',
  'dpkg',
  'findutils',
  'grep',
  'gzip',
  'hostname',
  'init-system-helpers',
  'libc-bin',
  'login',
  'login.defs',
  'mawk',
  'mount',
  'ncurses-base',
  'ncurses-bin',
  'passwd',
  'perl-base',
  'sed',
  'sysvinit-utils',
  'tar',
  'util-linux',
  'apt',
  'kmod',
  'e2fsprogs',
  'iproute2',
  'procps',
  'libpam-systemd',
  'libpam-runtime',
  'netcat-openbsd',
  'systemd',
  'systemd-sysv',
  'udev',
  'dbus',
  'systemd-resolved',
  'systemd-timesyncd',
  'openssh-server',
  'cloud-init',
  'linux-image-cloud-amd64',
  // Used for the initrd and the boot partition, which this file makes.
  'busybox-static',
  'systemd-boot-efi',
];

const architecture = architectureOf('x86_64');
/**
 * Like the kernel command line of Trivet's images, but with the ext4 partition as root. Also, systemd prints
 * the targets that it reaches, because `stockIsUp` looks for one of them.
 */
const commandLine =
  'root=/dev/vda2 ro console=tty0 console=ttyS0 quiet loglevel=4 panic=10 net.ifnames=0 TERM=dumb systemd.show_status=1';
/** Large enough for the boot loader and a kernel image. */
const espBytes = 96 * 1024 ** 2;
const rootBytes = 1536 * 1024 ** 2;
const stockFile = (name: string): URL => new URL(`stock/${name}`, import.meta.url);

/** Matches the line on the console that the system prints when it is up. */
export const stockIsUp = /Reached target .*multi-user\.target/;
/** Matches a line about a failed part of the system, which would make the comparison unfair. */
export const stockHasFailed = /\[FAILED\]|not found/;

export interface StockDebian {
  readonly image: BootImage;
  readonly kernelVersion: string;
  readonly packages: number;
}

/** Makes the system's disk and boot files in `directory`. `change` can add files to its root directory. */
export async function makeStockDebian(
  directory: string,
  change: (root: string) => Promise<void> = async () => {},
): Promise<StockDebian> {
  const cache = openCache();
  const { tree, count } = await fetchTree(cache, packages);
  const tools: Tools = { tree: (await fetchTree(cache, toolPackages)).tree, sourceDateEpoch: 1 };
  const kernelVersion = await kernelVersionOf(tree);
  const root = path.join(directory, 'root');
  await mkdir(directory, { recursive: true });
  runProgram('cp', ['-a', tree, root]);
  await configure(root, tools, kernelVersion);
  await change(root);
  const rootImage = path.join(directory, 'root.ext4');
  await writeFile(rootImage, '');
  makeFileSystem(root, rootImage);
  const kernel = await readFile(path.join(tree, 'boot', `vmlinuz-${kernelVersion}`));
  const initrd = await makeInitrd(tools, tree, '/dev/vda2');
  const direct = {
    kernelFile: path.join(directory, 'kernel'),
    initrdFile: path.join(directory, 'initrd'),
    commandLine,
  };
  await writeFile(direct.kernelFile, kernel);
  await writeFile(direct.initrdFile, initrd);
  const uki = await buildUki({
    architecture,
    packageTree: tree,
    kernelVersion,
    commandLine,
    osRelease: 'ID=debian\n',
    kernel,
    initrd,
  });
  const signer = signerOf(await developmentKeys());
  const esp = path.join(directory, 'esp.fat');
  await buildEsp({
    tools,
    uki: signer.signProgram('the kernel image', uki),
    sizeBytes: espBytes,
    output: esp,
    files: await uefiFiles({ packageTree: tree, architecture, signer }),
    workDirectory: directory,
  });
  const file = path.join(directory, 'stock.raw');
  const sizeBytes = await writePartitions(file, esp, rootImage);
  runProgram('rm', ['-rf', root, rootImage, esp]);
  const image = {
    file,
    sizeBytes,
    architecture: architecture.name,
    bootChain: 'systemd-boot',
    direct,
  } as const;
  return { image, kernelVersion, packages: count };
}

async function fetchTree(cache: Cache, names: readonly string[]): Promise<{ tree: string; count: number }> {
  const apt = await openApt(cache, architecture.debian);
  await updateLists(apt, false);
  const found = await resolvePackages(apt, cache, names);
  await fetchPackages(cache, found, { offline: false, apt: async () => apt });
  return { tree: await unpackPackages(cache, found), count: found.length };
}

/** Performs the steps of the packages' maintainer scripts that influence how the system starts. */
async function configure(root: string, tools: Tools, kernelVersion: string): Promise<void> {
  const at = (name: string): string => path.join(root, name);
  for (const name of ['passwd', 'group'])
    await cp(at(`usr/share/base-passwd/${name}.master`), at(`etc/${name}`));
  const users = (await readFile(at('etc/passwd'), 'utf8')).trim().split('\n');
  await writeFile(
    at('etc/shadow'),
    users.map((line) => `${line.split(':')[0]}:*:20000:0:99999:7:::\n`).join(''),
  );
  await runTool(tools, 'systemd-sysusers', [`--root=${root}`]);
  await runTool(tools, 'depmod', ['-b', root, '-m', '/usr/lib/modules', kernelVersion]);
  await writeFile(at('etc/fstab'), '/dev/vda2 / ext4 rw,errors=remount-ro 0 1\n');
  await writeFile(at('etc/machine-id'), '');
  await writeFile(at('etc/hostname'), 'debian\n');
  await cp(at('usr/share/openssh/sshd_config'), at('etc/ssh/sshd_config'));
  await rm(at('etc/resolv.conf'), { force: true });
  await symlink('../run/systemd/resolve/stub-resolv.conf', at('etc/resolv.conf'));
  // cloud-init's stages use `nc` to communicate. Create this link and the next one as the maintainer scripts
  // would.
  await symlink('nc.openbsd', at('usr/bin/nc'));
  await symlink('mawk', at('usr/bin/awk'));
  const seed = at('var/lib/cloud/seed/nocloud');
  await mkdir(seed, { recursive: true });
  await writeFile(path.join(seed, 'meta-data'), 'instance-id: stock\n');
  await writeFile(path.join(seed, 'user-data'), '#cloud-config\n{}\n');
  await mkdir(at('etc/cloud/cloud.cfg.d'), { recursive: true });
  await writeFile(at('etc/cloud/cloud.cfg.d/90_dpkg.cfg'), 'datasource_list: [ NoCloud, None ]\n');
  await mkdir(at('etc/systemd/system-preset'), { recursive: true });
  await cp(stockFile('stock.preset'), at('etc/systemd/system-preset/00-stock.preset'));
  runFromRoot(root, 'usr/bin/systemctl', [`--root=${root}`, 'preset-all']);
  runFromRoot(root, 'usr/bin/systemd-hwdb', [`--root=${root}`, '--usr', 'update']);
  await placeCertificates(root);
  await compilePython(root);
  // These files say that systemd has finished its work after an update of /usr. They must be newer than /usr,
  // so write them last.
  for (const name of ['etc/.updated', 'var/.updated']) await writeFile(at(name), '');
}

async function placeCertificates(root: string): Promise<void> {
  const source = path.join(root, 'usr/share/ca-certificates/mozilla');
  const names = (await readdir(source)).sort();
  const texts = await Promise.all(names.map((name) => readFile(path.join(source, name), 'utf8')));
  await writeFile(path.join(root, 'etc/ssl/certs/ca-certificates.crt'), texts.join(''));
}

/**
 * Compiles the Python modules, as Debian does when it installs them. Otherwise every start would compile
 * them.
 */
async function compilePython(root: string): Promise<void> {
  const code = ['usr/lib/python3', 'usr/lib/python3.13'].map((name) => path.join(root, name));
  const words = ['-m', 'compileall', '-q', '-s', root, '-p', '/', ...code];
  runFromRoot(root, 'usr/bin/python3.13', words, { PYTHONHOME: path.join(root, 'usr') });
}

/** Runs a program from the directory `root`, with the dynamic loader and the libraries from there. */
function runFromRoot(
  root: string,
  program: string,
  words: readonly string[],
  environment: Readonly<Record<string, string>> = {},
): void {
  const libraries = path.join(root, 'usr/lib', architecture.multiarch);
  const own = ['--library-path', `${libraries}:${libraries}/systemd`, path.join(root, program), ...words];
  runProgram(path.join(root, 'usr', architecture.loader), own, environment);
}

/** Makes a file system in which root owns every file, no matter which user runs the benchmark. */
function makeFileSystem(root: string, output: string): void {
  const words = ['-q', '-t', 'ext4', '-L', 'root', '-d', root, output, `${rootBytes / 1024}k`];
  if (process.getuid?.() === 0) runProgram('mke2fs', words);
  else runProgram('unshare', ['--map-root-user', 'mke2fs', ...words]);
}

/** @returns the size of the disk in bytes. */
async function writePartitions(output: string, esp: string, root: string): Promise<number> {
  const alignment = 2048;
  const espSectors = espBytes / sectorSize;
  const rootSectors = rootBytes / sectorSize;
  const partitions = [
    {
      name: 'esp',
      type: targetOf('cloud').bootPartitionType,
      guid: derivedUuid('stock esp'),
      firstLba: alignment,
      sectors: espSectors,
    },
    {
      name: 'root',
      type: architecture.rootPartitionType,
      guid: derivedUuid('stock root'),
      firstLba: alignment + espSectors,
      sectors: rootSectors,
    },
  ];
  const end = alignment + espSectors + rootSectors + backupSectors;
  const diskSectors = Math.ceil(end / alignment) * alignment;
  await writeDisk(output, { partitions, diskSectors }, { esp, root });
  return diskSectors * sectorSize;
}

function runProgram(
  program: string,
  words: readonly string[],
  environment: Readonly<Record<string, string>> = {},
): void {
  const env = { ...process.env, ...environment };
  const { status, stderr, error } = spawnSync(program, words, { encoding: 'utf8', env });
  if (error !== undefined) throw new Error(`${program} cannot be run: ${error.message}`);
  if (status !== 0) throw new Error(`${path.basename(program)} ended with ${status}: ${stderr.trim()}`);
}
