/**
 * Makes an archive for linking the executable again with another C library. The licence of the C library
 * requires that everybody who has the executable can do this. The archive contains all other parts of the
 * executable, and scripts for the two steps that join them.
 */
import { chmod, copyFile, cp, readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { build } from 'esbuild';
import { temporaryDirectory } from '../../../base/cache/temporary.ts';
import type { BuildContext } from '../../context.ts';
import type { Executable } from '../binary.ts';
import { writeArchive } from '../write-archive.ts';

export interface RelinkKitOptions extends Pick<BuildContext, 'architecture' | 'cache'> {
  readonly executable: Executable;
  /** The archive's path; a `.tar.gz`, because every system can open it. */
  readonly output: string;
}

/**
 * Writes the archive. The same executable always gives the same archive, byte for byte. The archive contains
 * one directory, `trivet-ARCH-relink`.
 */
export async function writeRelinkKit(options: RelinkKitOptions): Promise<void> {
  const { architecture, cache, output } = options;
  await using work = await temporaryDirectory(cache, 'packaging');
  const name = `trivet-${architecture.name}-relink`;
  await fillKit(path.join(work.directory, name), options);
  await writeArchive(output, work.directory, [name]);
}

async function fillKit(kit: string, { architecture, executable }: RelinkKitOptions): Promise<void> {
  await cp(executable.objects, path.join(kit, 'objects'), { recursive: true });
  const copies = {
    node: path.join(executable.node, 'bin/node'),
    'application.blob': executable.application,
    'relink.sh': path.join(import.meta.dirname, 'relink.sh'),
  };
  for (const [name, source] of Object.entries(copies)) await copyFile(source, path.join(kit, name));
  await chmod(path.join(kit, 'node'), 0o755);
  await bundleMerge(path.join(kit, 'merge.cjs'));
  const library = executable.notices.components.find(({ license }) => license.startsWith('LGPL'));
  const readme = (await readFile(path.join(import.meta.dirname, 'README.txt'), 'utf8')).replace(
    'LIBRARY_PACKAGE',
    `${library?.name} ${library?.version}`,
  );
  const texts = {
    README: readme,
    architecture: `${architecture.name}\n`,
    compiler: `${architecture.multiarch}-g++\n`,
    'licenses.txt': executable.notices.text,
  };
  for (const [name, text] of Object.entries(texts)) await writeFile(path.join(kit, name), text);
}

async function bundleMerge(outfile: string): Promise<void> {
  await build({
    // esbuild writes the paths of source files into comments. Relative to `absWorkingDir`, they are the same
    // on every machine.
    absWorkingDir: path.resolve(import.meta.dirname, '../../../..'),
    entryPoints: [path.join(import.meta.dirname, 'merge-main.ts')],
    outfile,
    bundle: true,
    platform: 'node',
    target: 'node26',
    format: 'cjs',
    charset: 'utf8',
    logLevel: 'silent',
  });
}
