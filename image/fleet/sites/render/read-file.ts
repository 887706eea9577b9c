/** Reads one file of a fleet's folders, which SOPS may have encrypted. */
import { readDocument } from '../../../../runtime/components/manifests/read/parse/read-document.ts';
import {
  type ManifestDocument,
  splitDocuments,
} from '../../../../runtime/components/manifests/read/parse/split-documents.ts';
import { BuildError } from '../../../base/build-error.ts';
import { readInput } from '../../../builder/recipe/read-input.ts';
import type { OpenDataKey } from '../sops/age-keys.ts';
import { decryptSops } from '../sops/decrypt-sops.ts';
import { isMap, mergeValues, type Values } from './substitute.ts';

export interface FleetFile {
  readonly name: string;
  /** After decryption, each document is one line of JSON. */
  readonly text: string;
  readonly documents: readonly ManifestDocument[];
  readonly isEncrypted: boolean;
}

/** @throws BuildError */
export async function readFleetFile(name: string, openKey: OpenDataKey): Promise<FleetFile> {
  const text = await readInput(name, { what: 'The file', code: 'recipe', from: '.' });
  const documents = await decryptSops(text, name, openKey);
  return documents === null
    ? { name, text, documents: splitDocuments(text), isEncrypted: false }
    : { name, text: documents.map((one) => one.text).join('\n---\n'), documents, isEncrypted: true };
}

/**
 * @param isForHelm whether `yes` and `no` are booleans. Otherwise, they are refused as ambiguous.
 * @throws BuildError, YamlFaultsError
 */
export function valuesIn({ name, documents }: FleetFile, isForHelm = false): Values {
  const all = documents.map((one) => readDocument(one, { name, isRendered: isForHelm }).value ?? {});
  if (all.every(isMap)) return mergeValues(all);
  throw new BuildError('recipe', `${name} must be a map, such as "replicas: 2".`);
}
