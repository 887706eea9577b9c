/** The header of an entry in a tar archive (tar(5)). */
import type { Layout } from '../struct.ts';

/** The header and the content are each padded to whole blocks. */
export const blockSize = 512;
/** An archive ends with two blocks of zeros and is padded to whole records. */
export const recordSize = 20 * blockSize;

/** Numbers are octal digits, followed by a zero byte or a space. */
export const header = {
  name: { offset: 0, type: 'bytes100' },
  mode: { offset: 100, type: 'bytes8' },
  user: { offset: 108, type: 'bytes8' },
  group: { offset: 116, type: 'bytes8' },
  size: { offset: 124, type: 'bytes12' },
  modifiedAt: { offset: 136, type: 'bytes12' },
  checksum: { offset: 148, type: 'bytes8' },
  kind: { offset: 156, type: 'bytes1' },
  target: { offset: 157, type: 'bytes100' },
  magic: { offset: 257, type: 'bytes8' },
  /** Only in archives with the POSIX magic: the directory part of the name. */
  prefix: { offset: 345, type: 'bytes155' },
} as const satisfies Layout;

/** The longest name or target that fits in the header. */
export const maxNameBytes = 100;

export const kinds = {
  file: '0',
  hardLink: '1',
  link: '2',
  directory: '5',
  pipe: '6',
  /** Records for the next entry, such as its long name (pax(1)). */
  extension: 'x',
  /** Records for all later entries. */
  globalExtension: 'g',
  /** GNU's older form of long names. */
  longName: 'L',
  longTarget: 'K',
} as const;

/** The old GNU format. */
export const gnuMagic = 'ustar  \0';
export const posixMagic = 'ustar\x0000';
