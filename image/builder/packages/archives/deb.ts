/** Reads the file of a Debian package: an `ar` archive with two tar archives, as deb(5) describes. */
import { readFile } from 'node:fs/promises';
import { messageOf } from '../../../../runtime/base/message-of.ts';
import { BuildError } from '../../../base/build-error.ts';
import { decompress } from './decompress.ts';
import { extractTar, listTar } from './tar.ts';

const magic = '!<arch>\n';
const header = { size: 60, name: [0, 16], sizeBytes: [48, 58] } as const;

/** Returns the uncompressed tar archive with the package's files, or with its description and scripts. */
export async function readDebPart(file: string, part: 'data' | 'control'): Promise<Buffer> {
  const bytes = await readFile(file);
  try {
    return await decompress(...findMember(bytes, `${part}.tar`));
  } catch (cause) {
    throw new BuildError(
      'damaged-input',
      `The package ${file} is damaged (${messageOf(cause)}): delete the file, and run the command again.`,
      { cause },
    );
  }
}

/** Returns the texts of `control`, `postinst` and the other control files, by their names. */
export async function readControlFiles(file: string): Promise<ReadonlyMap<string, string>> {
  const entries = listTar(await readDebPart(file, 'control')).filter(({ kind }) => kind === 'file');
  return new Map(entries.map(({ name, content }) => [name, content.toString()]));
}

/** Writes the package's files below `directory`, and runs none of its scripts. */
export async function extractDeb(file: string, directory: string): Promise<void> {
  await extractTar(listTar(await readDebPart(file, 'data')), directory);
}

function findMember(bytes: Buffer, prefix: string): [name: string, content: Buffer] {
  if (bytes.toString('latin1', 0, magic.length) !== magic) throw new Error('it is not a Debian package');
  for (let at = magic.length; at < bytes.length;) {
    const fields = bytes.toString('latin1', at, at + header.size);
    const name = fields.slice(...header.name).replace(/\/? *$/, '');
    const size = Number.parseInt(fields.slice(...header.sizeBytes), 10);
    const start = at + header.size;
    if (!(size >= 0 && start + size <= bytes.length)) throw new Error('it ends too early');
    if (name.startsWith(prefix)) return [name, bytes.subarray(start, start + size)];
    at = start + size + (size % 2);
  }
  throw new Error(`it has no ${prefix}`);
}
