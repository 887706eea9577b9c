/** Moves the datastore's state between an agent and a backup file. */
import type { AdminClient } from '../../admin/client.ts';
import type { AdminParams, AdminResult } from '../../admin/methods.ts';
import { type BackupHeader, type OpenBackup, type WriteOptions, writeBackup } from './backup-file.ts';

/** The time limit is long, because a datastore can be large. */
const patience = { timeoutMilliseconds: 120_000 };

/** @throws AdminError, BackupError */
export async function saveState(
  client: AdminClient,
  file: string,
  params: AdminParams<'backup.open'>,
  optionsFor: (opened: AdminResult<'backup.open'>) => WriteOptions & { readonly header?: BackupHeader },
) {
  const opened = await client.request('backup.open', params, patience);
  const { id, header } = opened;
  const read = async (offset: number): Promise<Uint8Array> =>
    Buffer.from((await client.request('backup.piece', { id, offset }, patience)).data, 'base64');
  try {
    const options = optionsFor(opened);
    return { ...opened, manifest: await writeBackup(file, options.header ?? header, read, options) };
  } finally {
    await client.request('backup.close', { id }).catch(() => {});
  }
}

/** Nothing changes before the request `restore.finish`. */
export async function sendState(
  client: AdminClient,
  { header, read, operatorKeys }: OpenBackup,
  choices: Pick<AdminParams<'restore.begin'>, 'confirm' | 'withoutSecrets' | 'replace' | 'password'>,
  onProgress: (doneBytes: number) => void = () => {},
): Promise<void> {
  const { sizeBytes, digest, apiKeys, clusterName: from } = header;
  await client.request('restore.begin', { ...choices, sizeBytes, digest, from, apiKeys, ...operatorKeys });
  for (let offset = 0; offset < sizeBytes;) {
    const piece = await read(offset);
    await client.request('restore.piece', { data: Buffer.from(piece).toString('base64') }, patience);
    offset += piece.length;
    onProgress(offset);
  }
}
