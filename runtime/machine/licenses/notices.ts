/**
 * The file with the licences of all components in the executable: an index, and one text that a person can
 * read. The builder writes it, and `trivet licenses` reads it. Nothing else loads it, so it does not slow
 * down the start.
 */
import { constants as zlib, zstdCompressSync, zstdDecompressSync } from 'node:zlib';

/** The file's name in the executable, where it is an asset beside the bundles. */
export const noticesFile = 'licenses.json.zst';

export interface Component {
  /** The name that the component's project uses. */
  readonly name: string;
  readonly version: string;
  /** An SPDX expression. */
  readonly license: string;
  /** The source of the component, in a few words: "npm", "part of Node.js", "Debian package". */
  readonly source: string;
  /** The licence with its copyright notices, in the project's own words. */
  readonly text: string;
}

/** A component, and the position of its licence in the common text, in characters. */
export type Notice = Omit<Component, 'text'> & { readonly start: number; readonly end: number };

export interface Notices {
  readonly components: readonly Notice[];
  readonly text: string;
}

/** Sorts the components by name, so that the order of the input does not matter. */
export function joinNotices(components: readonly Component[]): Notices {
  const sorted = [...components].sort((a, b) => compare(sortKey(a), sortKey(b)));
  const notices: Notice[] = [];
  let text = '';
  for (const { text: license, ...component } of sorted) {
    const title = `${component.name} ${component.version} (${component.license}; ${component.source})`;
    text += `${text === '' ? '' : '\n\n'}${title}\n${'='.repeat(title.length)}\n\n`;
    const start = text.length;
    // The filter for terminals would escape the page breaks of the LGPL.
    text += `${license.replace(/\r\n|\f/g, '\n').trimEnd()}\n`;
    notices.push({ ...component, start, end: text.length });
  }
  return { components: notices, text };
}

/** Returns the same bytes for the same notices. */
export function encodeNotices(notices: Notices): Uint8Array {
  return zstdCompressSync(JSON.stringify(notices), {
    params: { [zlib.ZSTD_c_compressionLevel]: 19 },
  });
}

export function decodeNotices(bytes: Uint8Array): Notices {
  return JSON.parse(zstdDecompressSync(bytes).toString('utf8')) as Notices;
}

function sortKey({ name, version, source }: Component): string {
  return `${name.toLowerCase()}\0${version}\0${source}`;
}

/** Compares code units, so that the order does not depend on the locale. */
function compare(a: string, b: string): number {
  return a < b ? -1 : a > b ? 1 : 0;
}
