/** Refuses a result that has one of the owner's secrets. No setting switches this off. */
import type { ParsedManifest } from '../../../runtime/components/manifests/read/parse/parse-manifests.ts';
import { objectAt } from '../../../runtime/kubernetes/api/objects/read-path.ts';
import { BuildError } from '../../base/build-error.ts';
import { passingBytes } from '../../base/file-tree/content.ts';
import { type Content, type DirectoryNode, walk } from '../../base/file-tree/file-tree.ts';
import type { ByteSearch } from './byte-search.ts';

/** `all` or `keys` of `OwnerSecrets`. */
export type SecretSearch = ByteSearch<string>;

/**
 * @param result a tree of files, or the bytes or the file of one output
 * @param what names the result, such as `the image web`
 * @throws BuildError `keys`, which names the file and the secret
 */
export async function requireNoSecrets(
  search: SecretSearch,
  result: DirectoryNode | Content,
  what: string,
): Promise<void> {
  const found =
    'kind' in result ? await findInTree(search, result) : await findInStream(search, passingBytes(result));
  if (found !== undefined) throw refusal(what, found);
}

/** Checks plain data, such as the settings of an image. */
export function requireNoSecretsInValue(search: SecretSearch, value: unknown, what: string): void {
  const found = search.find(Buffer.from(JSON.stringify(value) ?? ''));
  if (found !== undefined) throw refusal(what, found);
}

/** Decodes the Base64 of Secrets and ConfigMaps, because their values can be Base64 once more. */
export function requireNoSecretsInObjects(search: SecretSearch, manifests: Iterable<ParsedManifest>): void {
  for (const { object, placeOf } of manifests) {
    const { kind, data, binaryData, metadata } = objectAt(object);
    const encoded = Object.entries(objectAt(kind === 'Secret' ? data : binaryData));
    const parts = [
      ...encoded.map(([key, value]) => [` in ${key}`, Buffer.from(String(value), 'base64')] as const),
      ['', Buffer.from(JSON.stringify(object))] as const,
    ];
    for (const [where, bytes] of parts) {
      const found = search.find(bytes);
      if (found !== undefined)
        throw refusal(`${placeOf()}: ${kind} ${objectAt(metadata).name}`, found + where);
    }
  }
}

/** Returns the name of the secret, with the path of its file in the tree. */
export async function findInTree(search: SecretSearch, tree: DirectoryNode): Promise<string | undefined> {
  for (const { path, node } of walk(tree)) {
    const found = node.kind === 'file' ? await findInStream(search, passingBytes(node.content)) : undefined;
    if (found !== undefined) return `${found} in /${path}`;
  }
  return undefined;
}

export async function findInStream(
  search: SecretSearch,
  pieces: AsyncIterable<Uint8Array>,
): Promise<string | undefined> {
  const find = search.openStream();
  for await (const piece of pieces) {
    const found = find(piece);
    if (found !== undefined) return found;
  }
  return undefined;
}

export function refusal(what: string, found: string, advice = 'Remove it there'): BuildError {
  return new BuildError('keys', `${what} has ${found}, which Trivet never ships. ${advice}.`);
}
