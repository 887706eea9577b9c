/** `trivet restore --namespace` brings back the objects and claims of one namespace, in a running site. */
import type { AdminClient } from '../../admin/client.ts';
import { hasPreviousBackups, previousVersion } from '../../base/previous-version.ts';
import type { OpenBackup } from '../../cluster/backup/backup-file.ts';
import type { NamespaceSource } from '../../cluster/backup/methods.ts';
import type { Repository } from '../../cluster/backup/repository.ts';
import type { Input } from '../words/command.ts';
import { CommandError, usageError } from '../words/command-error.ts';
import { noLimit } from './connection.ts';
import { withPassword } from './open-repository.ts';
import { percentOf, print, stepPrinter } from './report.ts';
import { backupItem, showPlan } from './show-plan.ts';
import { uploadVolumes } from './upload-volumes.ts';

export function namespaceOf(input: Input): string | null {
  const namespace = input.text('namespace') ?? null;
  if (namespace === null || /^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/.test(namespace)) return namespace;
  throw usageError('--namespace must be the name of one namespace, in lower case, such as shop.');
}

/** Without a file and `from`, the backup comes from the repository of the addon. */
export async function restoreNamespace(
  client: AdminClient,
  namespace: string,
  { file, from }: { readonly file: OpenBackup | null; readonly from: Repository | null },
  input: Input,
): Promise<void> {
  const choices = {
    namespace,
    confirm: input.text('confirm') ?? '',
    withoutVolumes: input.flag('withoutVolumes'),
    withoutSecrets: input.flag('withoutSecrets'),
    withAccess: input.flag('withAccess'),
    eraseFirst: input.flag('eraseFirst'),
  };
  const source: NamespaceSource = file
    ? { file: await uploadState(client, file, input) }
    : {
        repository: from ? await withPassword(client, from, input) : 'addon',
        id: input.text('backup') ?? '',
      };
  const planned = await client.request('restore.namespace', { ...choices, source, isPlan: true }, noLimit);
  if (hasPreviousBackups(planned) && !choices.withAccess)
    throw new CommandError(
      `The node runs version ${previousVersion}, which also brings withdrawn rights back: update it, or add --with-access.`,
    );
  const plan = [backupItem(planned), ...planned.plan];
  if (!showPlan(input, plan)) return;
  if (planned.unconfirmed !== null)
    throw new CommandError(`Nothing was changed, because ${planned.unconfirmed}`);
  const volumes = planned.folders.map((folder) => ({ folder }));
  const uploaded =
    file?.archive && volumes.length > 0 && (await uploadVolumes(client, file.archive, volumes, input));
  // The plan holds only for the backup that it has shown.
  const chosen =
    'file' in source
      ? { file: { ...source.file, ...(uploaded && { volumesRoot: uploaded }) } }
      : { ...source, id: planned.id ?? source.id };
  const { id, madeAt, notes } = await client.request(
    'restore.namespace',
    { ...choices, source: chosen, isPlan: false },
    { ...noLimit, onEvent: stepPrinter(input) },
  );
  print(input, { namespace, id, madeAt, notes, plan }, [
    `The namespace ${namespace} is restored from the backup ${id ? `${id} ` : ''}of ${madeAt}.`,
    ...notes,
  ]);
}

/** The node reads the objects, because only the site can open its Secrets. */
async function uploadState(client: AdminClient, backup: OpenBackup, input: Input) {
  const { header, read, archive, operatorKeys } = backup;
  const { sizeBytes, digest, clusterName, apiKeys, madeAt } = header;
  const onProgress = percentOf(input, 'datastore', sizeBytes);
  const { root } = await client.request('restore.openUpload', { sizeBytes });
  for (let offset = 0; offset < sizeBytes;) {
    const piece = Buffer.from(await read(offset));
    const isLast = offset + piece.length >= sizeBytes;
    const request = { action: 'write', name: `state/${digest}`, offset, isLast } as const;
    await client.request(
      'restore.upload',
      { root, request: { ...request, data: piece.toString('base64') } },
      noLimit,
    );
    offset += piece.length;
    onProgress(offset);
  }
  return {
    stateRoot: root,
    digest,
    clusterName,
    apiKeys,
    operatorKeys,
    madeAt,
    manifest: archive?.manifest ?? null,
  };
}
