/**
 * Fetches a source, checks it, and parses its manifests. The agent runs this on a thread that ends
 * afterwards, because parsing takes seconds and needs a lot of memory. Nothing is written to the disk.
 */
import { isDeepStrictEqual } from 'node:util';
import { gzipSync } from 'node:zlib';
import { requireText } from '../../../../config/read-yaml.ts';
import { YamlFaultsError } from '../../../../config/yaml-faults.ts';
import { requestedPause } from '../../../downloads/download-error.ts';
import { formatList, isManifestFile, listManifests } from '../parse/list-manifests.ts';
import { splitDocuments } from '../parse/split-documents.ts';
import { fetchArchive } from './archive-source.ts';
import type { FetchOutcome, FetchRequest, Revision, SourceFile } from './fetched.ts';
import { fetchRepository } from './git-source.ts';
import { maxTokens, requireWithin } from './limits.ts';
import { SourceError } from './source-error.ts';

export async function fetchSource(request: FetchRequest): Promise<FetchOutcome> {
  const { git, archive = '' } = request.source;
  let revision: Revision | undefined;
  try {
    const fetched = await (git === undefined
      ? fetchArchive(archive, request)
      : fetchRepository(git, request));
    if (fetched === null) return { kind: 'unchanged' };
    revision = fetched.revision;
    if (request.refused && isDeepStrictEqual(request.refused.revision, revision))
      throw new SourceError(request.refused.problem);
    return { kind: 'fetched', revision, packed: packManifests(fetched.files) };
  } catch (error) {
    if (!(error instanceof SourceError || error instanceof YamlFaultsError)) throw error;
    return {
      kind: 'failed',
      problem: error.message,
      retryMilliseconds: requestedPause(error),
      ...(revision && { revision }),
    };
  }
}

/** @throws SourceError, YamlFaultsError */
function packManifests(all: readonly SourceFile[]): Uint8Array {
  const files = all.filter(({ path }) => isManifestFile(path)).sort((a, b) => (a.path < b.path ? -1 : 1));
  requireWithin(
    'manifestBytes',
    files.reduce((sum, { bytes }) => sum + (bytes?.length ?? 0), 0),
  );
  const texts = files.map(({ path, bytes }) => {
    // Refuse a link instead of skipping it, because skipping would delete the file's objects from the
    // cluster.
    if (bytes === null) throw new SourceError(`${path} is a link: replace it by the file itself.`);
    return { name: path, text: requireText(bytes, path), maxTokens };
  });
  // Count the YAML documents first, because parsing is slow. The objects are counted again after parsing,
  // because one document of the kind `List` can contain many.
  requireWithin('objects', texts.flatMap(({ text }) => splitDocuments(text)).length);
  const objects = listManifests(texts);
  if (objects.length === 0)
    throw new SourceError(
      'There are no objects in .yaml, .yml or .json files: add one, or correct the "folder" of the source.',
    );
  requireWithin('objects', objects.length);
  const list = formatList(objects);
  // YAML aliases are expanded here, so the JSON can be much longer than the files.
  requireWithin('unpackedBytes', list.length);
  const packed = gzipSync(list);
  requireWithin('packedBytes', packed.length);
  return packed;
}
