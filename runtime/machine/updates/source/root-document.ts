/**
 * The root document of an update source names the keys that may sign indexes and images. Root documents are
 * numbered, and document N can be replaced only by document N + 1. The new document must be signed with both
 * the old and the new root keys. So a lost or stolen key can be replaced without a visit to the machines.
 * Pure.
 */
import * as z from 'zod';
import { FleetError } from './fleet-error.ts';
import { countSigners, publicKeySchema, readContent, type SignedDocument } from './signed-document.ts';

const keysSchema = z.array(publicKeySchema).min(1).max(10);
const rootSchema = z
  .object({
    format: z.literal('trivet-root-1'),
    number: z.int().min(1),
    root: z.object({
      keys: keysSchema,
      /** How many of the keys must sign a root document. */
      threshold: z.int().min(1),
    }),
    index: z.object({ keys: keysSchema }),
    images: z.object({ keys: keysSchema }),
  })
  .refine(
    ({ root }) => root.threshold <= new Set(root.keys).size,
    'root.threshold is above the number of keys',
  );

export type RootContent = z.infer<typeof rootSchema>;

/** The path of a root document in the source. */
export function rootPath(number: number): string {
  return `root/${number}.json`;
}

/**
 * Reads the first root document. It is trusted because it comes from the image, not because of its
 * signatures.
 * @throws `FleetError`
 */
export function readFirstRoot(document: SignedDocument): RootContent {
  return readContent(document, rootSchema, 'The root document in the image');
}

/**
 * Reads the root document that follows a trusted one.
 * @throws `FleetError` if it has another number, or if signatures are missing
 */
export function readNextRoot(trusted: RootContent, next: SignedDocument): RootContent {
  const name = rootPath(trusted.number + 1);
  requireSigners(next, trusted.root, name);
  const content = readContent(next, rootSchema, name);
  if (content.number !== trusted.number + 1)
    throw new FleetError(`${name} has the number ${content.number}: publish the source again.`);
  requireSigners(next, content.root, name);
  return content;
}

/**
 * Verifies the chain of stored root documents, beginning with `first`, which comes from the image. If a new
 * image contains a later document of the same chain, the stored documents up to that number are skipped. If a
 * new image starts another chain with different root keys, all stored documents are dropped.
 * @throws `FleetError` if the first document has an unknown form
 */
export function followRoots(
  first: SignedDocument,
  stored: readonly SignedDocument[],
): { readonly root: RootContent; readonly roots: readonly SignedDocument[] } {
  const begin = readFirstRoot(first);
  const roots: SignedDocument[] = [];
  let root = begin;
  try {
    for (const document of stored) {
      if (numberOf(document) !== root.number + 1) continue;
      root = readNextRoot(root, document);
      roots.push(document);
    }
    return { root, roots };
  } catch {
    return { root: begin, roots: [] };
  }
}

export function numberOf({ signed }: SignedDocument): unknown {
  return (JSON.parse(signed) as { readonly number?: unknown }).number;
}

function requireSigners(document: SignedDocument, root: RootContent['root'], name: string): void {
  const count = countSigners(document, root.keys);
  if (count >= root.threshold) return;
  throw new FleetError(
    `${name} has ${count} of ${root.threshold} signatures by the root keys. Sign it with the keys of this source.`,
  );
}
