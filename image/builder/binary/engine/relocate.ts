/**
 * Changes Debian's programs so that they run on any distribution, with the libraries that come with them. A
 * program names its dynamic loader by an absolute path, and the loader contains the directories in which it
 * looks for libraries. All these paths are overwritten in place with shorter paths into Trivet's own
 * directory, so no offsets in the file change. Rejected: LD_LIBRARY_PATH, because containerd also starts
 * programs of the host distribution, and these would get the wrong libraries. Also rejected: starting the
 * loader with the program as its argument, because containerd's shim starts itself again through
 * /proc/self/exe, which would then be the loader. Pure.
 */
import type { Architecture } from '../../../base/architecture.ts';
import { BuildError } from '../../../base/build-error.ts';
import { readElf, segmentsOf } from '../../../base/formats/elf/file.ts';

/** `trivet install` makes links with these names (runtime/machine/install/plan-files.ts). */
export const loaderPath = '/usr/local/lib/trivet/ld';
const libraryDirectory = '/usr/local/lib/trivet/lib/';
/**
 * A directory without libraries. The path ends with a slash, because the loader appends file names without
 * adding one. The loader ignores directories that do not exist.
 */
const emptyDirectory = '/usr/local/lib/trivet/';
/** The distribution's list of libraries, which Debian's loader must not use. */
const cacheFile = '/etc/ld.so.cache';
const noFile = '/nonexistent/lib';

/** Returns the program, changed to use Trivet's loader. Static programs stay as they are. */
export function relocateProgram(bytes: Uint8Array, name: string): Uint8Array {
  const file = readElf(bytes);
  const interpreter = file === null ? undefined : segmentsOf(file, 'interpreter')[0];
  if (interpreter === undefined) return bytes;
  const path = Buffer.from(`${loaderPath}\0`);
  if (path.length > interpreter.fileSize) throw tooLong(name);
  const changed = Buffer.from(bytes);
  changed.fill(0, interpreter.fileOffset, interpreter.fileOffset + interpreter.fileSize);
  path.copy(changed, interpreter.fileOffset);
  return changed;
}

/** Returns Debian's loader, changed to search Trivet's directories. */
export function relocateLoader(bytes: Uint8Array, architecture: Architecture): Uint8Array {
  const changed = Buffer.from(bytes);
  // Begin with the longer path, because it contains the shorter one.
  replaceAll(changed, `/usr/lib/${architecture.multiarch}/`, libraryDirectory);
  replaceAll(changed, `/lib/${architecture.multiarch}/`, emptyDirectory);
  replaceAll(changed, cacheFile, noFile);
  return changed;
}

/**
 * Replaces `old` by `text`, and pads `text` with slashes to the same length. More slashes at the end of a
 * directory's path do not change its meaning.
 */
function replaceAll(bytes: Buffer, old: string, text: string): void {
  if (text.length > old.length) throw tooLong(old);
  const padded = Buffer.from(text.padEnd(old.length, '/'));
  let found = bytes.indexOf(old);
  if (found < 0) throw new BuildError('damaged-input', `Debian's dynamic loader does not contain ${old}.`);
  for (; found >= 0; found = bytes.indexOf(old, found)) padded.copy(bytes, found);
}

function tooLong(name: string): BuildError {
  return new BuildError('damaged-input', `${name} has no room for the path of Trivet's own directory.`);
}
