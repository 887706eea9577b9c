/**
 * Lays out a directory in which DKMS and the kernel's Makefiles run without root and without the host's
 * programs. It has the layout of Debian. Each program in it is a script that starts the real one with the
 * loader of its unpacked packages.
 */
import { existsSync } from 'node:fs';
import { lstat, open, readFile } from 'node:fs/promises';
import path from 'node:path';
import type { Architecture } from '../../../base/architecture.ts';
import { buildEnvironment } from '../../../base/process/run.ts';
import { placeCopy, placeDirectory, placeLink, placeText } from '../../root/place.ts';
import { listTree } from '../../root/select.ts';
import { loaderCommand } from '../../tools/tools.ts';

export interface KernelBuild {
  readonly architecture: Architecture;
  readonly kernelVersion: string;
  readonly sourceDateEpoch: number;
  /** Directories with unpacked packages. */
  readonly trees: { readonly compiler: string; readonly kbuild: string; readonly headers: string };
}

const neededFiles = /^usr\/(s?bin|libexec|src|lib\/modules|lib\/linux-kbuild-[^/]+|[^/]+-linux-gnu\/bin)\//;
/** These have ten thousand files and no program, so one link to each is enough. */
const headerFolders = /^usr\/src\/[^/]+-common[^/]*\/(include|arch)(?=\/|$)/;

/** Fills `root`, and returns the environment for the programs in it. */
export async function layOutBuildTree(root: string, build: KernelBuild): Promise<Record<string, string>> {
  const { architecture, kernelVersion, trees } = build;
  for (const tree of Object.values(trees))
    for (const name of new Set((await listTree(tree)).map((file) => headerFolders.exec(file)?.[0] ?? file))) {
      if (headerFolders.test(name)) await placeLink(root, name, path.resolve(tree, name));
      // With vmlinux, modules would get type information for BPF, which only makes them larger.
      else if (neededFiles.test(name) && !name.endsWith('/vmlinux')) await placeRunnable(root, name, tree);
    }
  await placeUsualNames(root, architecture);
  const uname = `-r | --kernel-release) echo ${kernelVersion} ;;\n-m | --machine) echo ${machineOf(architecture)} ;;`;
  await placeText(root, 'usr/bin/uname', `#!/bin/sh\ncase $1 in\n${uname}\n*) echo Linux ;;\nesac\n`, 0o755);
  await redirectPaths(root, `usr/src/linux-headers-${kernelVersion}/Makefile`);
  await redirectPaths(root, 'usr/sbin/dkms');
  // DKMS would create a key, and sign with it.
  await placeText(root, 'etc/dkms/framework.conf', 'sign_file=/dev/null\n');
  for (const directory of ['tmp', 'var/lib/dkms']) await placeDirectory(root, directory);
  return buildEnvironment({
    PATH: `${root}/usr/bin:${root}/usr/sbin`,
    TMPDIR: `${root}/tmp`,
    SOURCE_DATE_EPOCH: String(build.sourceDateEpoch),
    DEB_BUILD_ARCH: architecture.debian,
  });
}

/** The output of `uname -m`. */
export function machineOf({ multiarch }: Architecture): string {
  return multiarch.split('-')[0]!;
}

/** Changes a script or Makefile in the tree, so that it finds the image's kernel instead of the host's. */
export async function redirectPaths(root: string, file: string): Promise<void> {
  const status = await lstat(path.join(root, file));
  if (!status.isFile()) return;
  const saved = (await readFile(path.join(root, file), 'latin1')).replace(/^\xef\xbb\xbf/, '');
  // Bash and make keep the line ends of Windows in their values. Other scripts may end with an archive.
  const text = (/^[^\n]*\r\n/.test(saved) ? saved.replaceAll('\r\n', '\n') : saved).replace(
    /(?<![\w)}./])\/(?:usr\/)?(lib\/modules|src(?=\/linux-headers|")|etc\/dkms|var\/lib\/dkms)\b/g,
    (whole, name: string) =>
      Buffer.from(root).toString('latin1') + (name.startsWith('lib') ? `/usr/${name}` : whole),
  );
  await placeText(root, file, Buffer.from(text, 'latin1'), status.mode & 0o777);
}

async function placeRunnable(root: string, file: string, tree: string): Promise<void> {
  const source = path.join(tree, file);
  if (!(await isProgram(source))) return await placeCopy(root, file, source, { shared: true });
  // GCC and modpost find their parts beside `argv[0]`, so they start scripts too.
  const command = [...loaderCommand(tree), '--argv0', '$0', source, '$@'];
  // The last mapping wins, and keeps the name of the directory out of the modules.
  if (/-gcc-\d+$/.test(file)) command.push(`-ffile-prefix-map=${root}=`);
  await placeText(root, file, `#!/bin/sh\nexec ${command.map((word) => `"${word}"`).join(' ')}\n`, 0o755);
}

async function isProgram(file: string): Promise<boolean> {
  const status = await lstat(file);
  if (!status.isFile() || (status.mode & 0o100) === 0 || file.endsWith('.so')) return false;
  await using handle = await open(file);
  return (await handle.read(Buffer.alloc(4))).buffer.toString('latin1') === '\x7fELF';
}

/** Makes `gcc`, `ld` and `strip` the programs for the image's architecture. */
async function placeUsualNames(root: string, { multiarch }: Architecture): Promise<void> {
  const link = async (name: string, target: string): Promise<void> => {
    if (!existsSync(path.join(root, 'usr/bin', name))) await placeLink(root, `usr/bin/${name}`, target);
  };
  for (const name of await listTree(path.join(root, 'usr/bin'))) {
    if (!name.startsWith(`${multiarch}-`)) continue;
    const unversioned = name.replace(/-\d+$/, '');
    for (const one of [name, unversioned]) await link(one.slice(multiarch.length + 1), name);
    await link(unversioned, name);
  }
  await link('cc', 'gcc');
  await link('awk', 'mawk');
  await link('which', 'which.debianutils');
}
