/** Sends saved volumes of a backup file to a node. */
import type { AdminClient } from '../../admin/client.ts';
import type { SavedVolume } from '../../cluster/backup/manifest.ts';
import type { Archive } from '../../cluster/backup/volume-archive.ts';
import type { Input } from '../words/command.ts';
import { noLimit } from './connection.ts';
import { percentOf } from './report.ts';

/** The node keeps the volumes until they are restored, so that the restore needs this command no longer. */
export async function uploadVolumes(
  client: AdminClient,
  archive: Archive,
  volumes: readonly Pick<SavedVolume, 'folder'>[],
  input: Input,
): Promise<string> {
  const folders = volumes.map(({ folder }) => folder);
  const sizeBytes = archive.sizeOf(folders);
  const onProgress = percentOf(input, 'volumes', sizeBytes);
  const { root } = await client.request('restore.openUpload', { sizeBytes });
  let doneBytes = 0;
  for await (const request of archive.piecesOf(folders)) {
    await client.request('restore.upload', { root, request }, noLimit);
    doneBytes += Buffer.byteLength(request.data, 'base64');
    onProgress(doneBytes);
  }
  return root;
}
