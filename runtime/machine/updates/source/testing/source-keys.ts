/** Keys, and the root document that names them, for tests. */
import { generateKeyPairSync, type KeyObject } from 'node:crypto';
import { publicKeyOf, type SignedDocument, signDocument } from '../signed-document.ts';

export function makeKey(): KeyObject {
  return generateKeyPairSync('ed25519').privateKey;
}

export interface RootKeys {
  readonly root: readonly KeyObject[];
  readonly threshold?: number;
  readonly index: KeyObject;
  readonly image: KeyObject;
}

/** @param signers the keys that sign the document. Default: its own root keys. */
export function makeRoot(
  number: number,
  { root, threshold = 1, index, image }: RootKeys,
  signers: readonly KeyObject[] = root,
): SignedDocument {
  const content = {
    format: 'trivet-root-1',
    number,
    root: { keys: root.map(publicKeyOf), threshold },
    index: { keys: [publicKeyOf(index)] },
    images: { keys: [publicKeyOf(image)] },
  };
  return signDocument(content, signers);
}
