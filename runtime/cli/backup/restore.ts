/** `trivet restore` brings back a whole site or one claim, from a file or from a repository. */
import type { AdminClient, AgentAddress } from '../../admin/client.ts';
import { isAdminError } from '../../admin/client.ts';
import { type OpenBackup, openBackup } from '../../cluster/backup/backup-file.ts';
import {
  describeSource,
  findSavedVolume,
  joinManifests,
  type Manifest,
  type SavedVolume,
} from '../../cluster/backup/manifest.ts';
import type { RestoreChoices } from '../../cluster/backup/methods.ts';
import type { Repository } from '../../cluster/backup/repository.ts';
import { sendState } from '../../cluster/backup/transfer-state.ts';
import type { Archive } from '../../cluster/backup/volume-archive.ts';
import type { Input } from '../words/command.ts';
import { CommandError, usageError } from '../words/command-error.ts';
import { noLimit, withAgent } from './connection.ts';
import { identitiesOf } from './file-keys.ts';
import { destinationOf } from './move-claim.ts';
import { repositoryOf, withPassword } from './open-repository.ts';
import { manifestLines, percentOf, print, reportFile, shownHeader, stepPrinter } from './report.ts';

export async function restoreCommand(agent: AgentAddress, input: Input): Promise<void> {
  const [file] = input.args;
  if ((file ?? input.text('from') ?? input.text('claim')) === undefined)
    throw usageError('Name what to restore: a FILE, --from ADDRESS, or --claim NAMESPACE/NAME.');
  const repository = repositoryOf(input);
  const claim = claimOf(input);
  const backup = file === undefined ? null : await openBackup(file, identitiesOf(input));
  try {
    if (backup && input.flag('check'))
      return reportFile(input, file!, backup.header, backup.archive?.manifest ?? null);
    await withAgent(agent, (client) => {
      if (claim !== null) return restoreClaim(client, claim, backup, input);
      return backup
        ? restoreFromFile(client, backup, input)
        : restoreFromRepository(client, repository!, input);
    });
  } finally {
    await backup?.close();
  }
}

function claimOf(input: Input): { readonly claim: string; readonly as: string } | null {
  const claim = input.text('claim');
  if (claim === undefined) return null;
  const name = input.text('as') ?? claim;
  const as = name.includes('/') ? name : `${claim.split('/')[0]}/${name}`;
  const pattern = /^[a-z0-9][a-z0-9-]*\/[a-z0-9][a-z0-9.-]*$/;
  if (!pattern.test(claim)) throw usageError('--claim must be NAMESPACE/NAME, such as default/data-db-0.');
  if (!pattern.test(as)) throw usageError('--as must be NAME or NAMESPACE/NAME, in lower case.');
  return { claim, as };
}

function choicesOf(input: Input): RestoreChoices {
  return {
    confirm: input.text('confirm') ?? '',
    replace: input.flag('replace'),
    withoutVolumes: input.flag('withoutVolumes'),
  };
}

async function restoreFromFile(client: AdminClient, backup: OpenBackup, input: Input): Promise<void> {
  const { withoutVolumes, ...choices } = choicesOf(input);
  const { header } = backup;
  const archive = withoutVolumes ? null : backup.archive;
  await sendState(
    client,
    backup,
    { ...choices, withoutSecrets: input.flag('withoutSecrets') },
    percentOf(input, 'datastore', header.sizeBytes),
  );
  const manifest = archive?.manifest ?? null;
  const saved = manifest ? [...manifest.volumes, ...manifest.images] : [];
  const root = archive && saved.length > 0 ? await upload(client, archive, saved, input) : '';
  const volumes = manifest === null ? undefined : { manifest, repository: { address: `:${root}` } };
  await client.request('restore.finish', { volumes }, noLimit);
  reportSite(input, input.args[0]!, shownHeader(header), manifest);
}

async function restoreFromRepository(client: AdminClient, from: Repository, input: Input): Promise<void> {
  const params = {
    ...choicesOf(input),
    repository: await withPassword(client, from, input),
    id: input.text('backup') ?? '',
  };
  const { backup, manifest } = await client.request('restore.site', params, noLimit);
  reportSite(
    input,
    `the backup ${backup.id} of ${backup.madeAt}`,
    { backup },
    params.withoutVolumes ? null : manifest,
  );
}

function reportSite(input: Input, source: string, facts: object, manifest: Manifest | null): void {
  if (input.flag('json'))
    process.stdout.write(`${JSON.stringify({ restored: true, ...facts, ...manifest })}\n`);
  else
    print(input, null, [
      ...manifestLines(manifest),
      'left out:  the cluster’s settings for enrolment and node.disks, which describe the old machines',
      `The agent starts again and begins a new cluster with the data of ${source}. Blank machines join it as usual; see trivet status.`,
      ...(manifest?.volumes.length ? ['Each pod starts when its volumes are restored.'] : []),
    ]);
}

async function restoreClaim(
  client: AdminClient,
  { claim, as }: { readonly claim: string; readonly as: string },
  backup: OpenBackup | null,
  input: Input,
): Promise<void> {
  const destination = destinationOf(input);
  if (Object.values(destination).some(Boolean)) await requireDestinations(client);
  const choices = { as, confirm: input.text('confirm') ?? '', ...destination };
  const waiting = { ...noLimit, onEvent: stepPrinter(input) };
  const fromFile = async ({ archive, header: { madeAt } }: OpenBackup) => {
    const volume = findSavedVolume(archive?.manifest ?? joinManifests([]), claim);
    await client.request('restore.claim', { ...choices, volume, madeAt });
    const root = await upload(client, archive!, [volume], input);
    return await client.request('restore.claim', { ...choices, volume, madeAt, root }, waiting);
  };
  const fromRepository = async (from: Repository | null) => {
    const params = { ...choices, claim, id: input.text('backup') ?? '' };
    if (from === null) return await client.request('backups.restoreClaim', params, waiting);
    const repository = await withPassword(client, from, input);
    return await client.request('restore.claimFrom', { ...params, repository }, waiting);
  };
  const result = await (backup ? fromFile(backup) : fromRepository(repositoryOf(input)));
  const source = result?.source ? describeSource(result.source) : 'the backup';
  print(input, { claim: as, ...result }, [
    result?.state === 'restored'
      ? `The claim ${as} is restored from ${source}.`
      : `The claim ${as} gets a new volume with the files of ${source} when a pod needs it. The pod waits for the files.`,
    ...(result?.notes ?? []),
  ]);
}

/** Version 0.3.0 would ignore the class and the node. It is known by its lack of this method. */
async function requireDestinations(client: AdminClient): Promise<void> {
  await client.request('restore.claimFrom', {} as never).catch((error: unknown) => {
    if (isAdminError(error) && error.reason === 'unknownMethod')
      throw new CommandError('--to-class and --to-node need version 0.4.0 on the node: update it.');
  });
}

/** The node keeps the volumes until they are restored, so that the restore needs this command no longer. */
async function upload(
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
