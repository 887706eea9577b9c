/**
 * The root documents of an update source, which say who may sign its indexes and images. A directory of keys
 * keeps every root document, because a machine verifies them in order, beginning with the one in its image.
 */
import { createHash, type KeyObject } from 'node:crypto';
import { readdir, readFile } from 'node:fs/promises';
import path from 'node:path';
import {
  type RootContent,
  readFirstRoot,
  readNextRoot,
  rootPath,
} from '../../../runtime/machine/updates/source/root-document.ts';
import {
  parseSignedDocument,
  publicKeyOf,
  type SignedDocument,
} from '../../../runtime/machine/updates/source/signed-document.ts';
import { BuildError } from '../../base/build-error.ts';

/** The keys that a root document names. Each has a file `NAME.key` in the directory of keys. */
export const sourceKeyNames = ['root', 'index', 'image'] as const;
export type SourceKeyName = (typeof sourceKeyNames)[number];

export interface RootDocument {
  readonly document: SignedDocument;
  readonly content: RootContent;
}

/** All root documents, beginning with number 1. The last one is in force. */
export type RootDocuments = readonly [RootDocument, ...RootDocument[]];

export function newestRoot(roots: RootDocuments): RootDocument {
  return roots.at(-1) ?? roots[0];
}

/** @param keys private or public keys */
export function makeRootContent(
  number: number,
  keys: Readonly<Record<SourceKeyName, KeyObject | string>>,
): RootContent {
  return {
    format: 'trivet-root-1',
    number,
    root: { keys: [publicKeyOf(keys.root)], threshold: 1 },
    index: { keys: [publicKeyOf(keys.index)] },
    images: { keys: [publicKeyOf(keys.image)] },
  };
}

export function formatSigned(document: SignedDocument): string {
  return `${JSON.stringify(document, null, 2)}\n`;
}

/** Identifies a root document in the report of a build. */
export function digestOfRoot({ signed }: SignedDocument): string {
  return createHash('sha256').update(signed).digest('hex');
}

/**
 * Returns null if the directory has no root documents.
 * @throws `BuildError` `keys` if a document is missing or damaged, or was not signed with the keys of the
 * previous document
 */
export async function readRoots(directory: string): Promise<RootDocuments | null> {
  const count = await countRoots(directory);
  if (count === 0) return null;
  const first = await readDocument(directory, 1, readFirstRoot);
  const more: RootDocument[] = [];
  for (let number = 2; number <= count; number += 1) {
    const trusted = (more.at(-1) ?? first).content;
    more.push(await readDocument(directory, number, (document) => readNextRoot(trusted, document)));
  }
  return [first, ...more];
}

/** Returns the highest number of a root document in the directory. */
async function countRoots(directory: string): Promise<number> {
  const names = await readdir(path.join(directory, path.dirname(rootPath(1)))).catch(
    (error: NodeJS.ErrnoException) => {
      if (error.code === 'ENOENT') return [];
      throw new BuildError('keys', `The root documents in ${directory} cannot be read: ${error.message}.`);
    },
  );
  return Math.max(0, ...names.map((name) => Number(/^([1-9]\d{0,5})\.json$/.exec(name)?.[1] ?? 0)));
}

async function readDocument(
  directory: string,
  number: number,
  check: (document: SignedDocument) => RootContent,
): Promise<RootDocument> {
  const file = path.join(directory, rootPath(number));
  try {
    const document = parseSignedDocument(await readFile(file, 'utf8'), file);
    return { document, content: check(document) };
  } catch (cause) {
    const isMissing = (cause as NodeJS.ErrnoException).code === 'ENOENT';
    const problem = isMissing ? 'is missing' : 'is damaged, or belongs to other keys';
    throw new BuildError(
      'keys',
      `${file} ${problem}, and machines need every root document. Take it from your backup of the keys.`,
      { cause },
    );
  }
}
