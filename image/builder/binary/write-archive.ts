/** Writes a `.tar.gz`, which every system can open. The same files always give the same bytes. */
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { promisify } from 'node:util';
import { gzip } from 'node:zlib';
import { openCache } from '../../base/cache/cache.ts';
import { writeAtomically } from '../disk/write-atomically.ts';
import { toolsFor } from '../tools/provide-tools.ts';
import { runTool } from '../tools/tools.ts';

/** @param names the files and directories in `directory` to pack, in this order */
export async function writeArchive(
  output: string,
  directory: string,
  names: readonly string[],
): Promise<void> {
  await mkdir(path.dirname(output), { recursive: true });
  // The host's tar may be BusyBox's, which lacks these options.
  const tools = await toolsFor(openCache(), null, ['tar']);
  await writeAtomically(output, async (_, unfinished) => {
    await runTool(tools, 'tar', [
      '--create',
      '--format=gnu',
      '--sort=name',
      '--mtime=@0',
      '--owner=0',
      '--group=0',
      '--numeric-owner',
      '--mode=u=rwX,go=rX',
      '--file',
      unfinished,
      '--directory',
      directory,
      ...names,
    ]);
    await writeFile(unfinished, await promisify(gzip)(await readFile(unfinished)));
  });
}
