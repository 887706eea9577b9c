/** Signs an index. Then reads it back as machines do, so that a faulty index is never published. Pure. */
import {
  type ChannelIndex,
  indexPath,
  maxVersions,
  readIndex,
  storedIndex,
} from '../../../runtime/machine/updates/source/channel-index.ts';
import {
  maxDocumentBytes,
  type SignedDocument,
  signDocument,
} from '../../../runtime/machine/updates/source/signed-document.ts';
import { BuildError } from '../../base/build-error.ts';
import { formatSigned, newestRoot } from '../../builder/signing/root-documents.ts';
import type { SourceKeys } from '../../builder/signing/source-keys.ts';

/** @throws `BuildError` if the index is too large for machines */
export function signIndex(index: ChannelIndex, keys: SourceKeys): SignedDocument {
  const document = signDocument(storedIndex(index), [keys.indexKey]);
  if (index.versions.length > maxVersions || formatSigned(document).length > maxDocumentBytes) {
    throw new BuildError(
      'publish',
      `${indexPath(index.channel)} would be too large for machines, with ${index.versions.length} versions. Keep only the newest ones: --prune`,
    );
  }
  readIndex(newestRoot(keys.roots).content, document, index.channel);
  return document;
}
