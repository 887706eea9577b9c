/** Finds the backup from which a namespace is restored: an uploaded file, or one in a repository. */
import path from 'node:path';
import { asOperator } from '../../../admin/as-operator.ts';
import { open } from '../../../base/host/async-files.ts';
import { randomUUID } from '../../../base/host/random.ts';
import { type OpenBackup, openBackup } from '../../../cluster/backup/backup-file.ts';
import type { Manifest } from '../../../cluster/backup/manifest.ts';
import { type Repository, repositorySchema, type StoredBackup } from '../../../cluster/backup/repository.ts';
import type { ApiKeys } from '../../../cluster/keys/api-keys.ts';
import { openFromBackup } from '../../../cluster/keys/backup-keys.ts';
import { refusal } from '../claims.ts';
import type { UploadedFile } from '../methods.ts';
import { backupPaths } from '../paths.ts';
import {
  backupsIn,
  chooseBackup,
  datastoreFile,
  listSnapshots,
  readManifest,
} from '../repository/catalog.ts';
import { backupsForNamespace, withClaims } from '../repository/choose-claim.ts';
import { runRestic } from '../restic/run-restic.ts';
import { openSession, type Session } from '../restic/session.ts';
import { reachRepository } from '../restore/plan-facts.ts';
import type { BackupContext } from '../site.ts';
import { temporaryIn } from '../temporary.ts';
import { readSavedNamespace, type SavedNamespace } from './read-saved.ts';

export interface Saved extends SavedNamespace {
  /** Missing for a file. */
  readonly id?: string;
  /** Tells one backup from another: its ID, or the digest of a file's state. */
  readonly identity: string;
  readonly madeAt: string;
  readonly manifest: Manifest | null;
  /** Has the files of the claims. */
  readonly repository: Repository;
}

export async function openSavedFile(
  site: BackupContext,
  namespace: string,
  file: UploadedFile,
): Promise<Saved> {
  const { stateRoot, volumesRoot = '', digest, madeAt, manifest } = file;
  const state = path.join(backupPaths(site.config()).uploads, path.basename(stateRoot), 'state', digest);
  const saved = readSavedNamespace(state, namespace, await openKeys(site, file));
  if (saved === null) throw lacking(namespace, 'use an earlier file');
  const repository = repositorySchema.parse({ address: `${site.credentials().nodeId}:${volumesRoot}` });
  return { ...saved, identity: digest, madeAt, manifest, repository };
}

/** Only the core thread has the keys of the enrolment secret. */
async function openKeys(
  { config }: BackupContext,
  { apiKeys, clusterName: from, operatorKeys }: UploadedFile,
): Promise<ApiKeys | null> {
  if (operatorKeys) return openFromBackup(operatorKeys.apiKeys, operatorKeys.password);
  const password = randomUUID();
  const caller = { socket: config().admin.socket, operator: 'the restore of a namespace' };
  const { sealed } = await asOperator(caller, (agent) =>
    agent.request('restore.secretKeys', { apiKeys, from, password }),
  );
  return sealed === null ? null : openFromBackup(sealed, password);
}

/** @param id '' for the newest backup that has the namespace */
export async function openSavedInRepository(
  site: BackupContext,
  namespace: string,
  { named, id }: { readonly named: Repository | 'addon'; readonly id: string },
  signal: AbortSignal,
): Promise<Saved> {
  const repository = await reachRepository(site, named);
  await using session = await openSession(site, repository, signal);
  const snapshots = await listSnapshots(session);
  const backups = backupsIn(snapshots);
  const candidates =
    id === ''
      ? backupsForNamespace(await withClaims(session, backups), namespace, site.credentials().clusterId)
      : [chooseBackup(backups, id)];
  for (const backup of candidates) {
    const saved = await readFromRepository(site, session, backup, { namespace, repository });
    if (saved === null) continue;
    const manifest = await readManifest(session, backup);
    const isLost = ({ snapshot }: { snapshot: string }) => !snapshots.some((one) => one.id === snapshot);
    const lost = manifest.volumes.find((one) => one.namespace === namespace && isLost(one));
    if (lost !== undefined)
      throw refusal(
        `the backup ${backup.id} has lost data of the PVC ${lost.name}: choose another one from "trivet backups" with --backup ID.`,
      );
    return { ...saved, id: backup.id, identity: backup.id, madeAt: backup.madeAt, manifest, repository };
  }
  throw lacking(namespace, 'choose an earlier one from "trivet backups" with --backup ID');
}

async function readFromRepository(
  site: BackupContext,
  session: Session,
  { snapshot }: StoredBackup,
  { namespace, repository }: { readonly namespace: string; readonly repository: Repository },
): Promise<SavedNamespace | null> {
  await using stack = new AsyncDisposableStack();
  const directory = temporaryIn(backupPaths(site.config()).scratch, stack);
  const [file, state] = [path.join(directory, datastoreFile), path.join(directory, 'state.db')];
  await runRestic(session, ['dump', '--no-lock', `--target=${file}`, snapshot, `/${datastoreFile}`]);
  const backup = stack.adopt(await openBackup(file), (opened) => opened.close());
  await copyState(backup, state);
  const { apiKeys } = backup.header;
  return readSavedNamespace(state, namespace, apiKeys ? openFromBackup(apiKeys, repository.password) : null);
}

async function copyState({ header, read }: OpenBackup, file: string): Promise<void> {
  await using handle = await open(file, 'w', 0o600);
  for (let offset = 0; offset < header.sizeBytes;) {
    const piece = await read(offset);
    await handle.writeFile(piece);
    offset += piece.length;
  }
}

function lacking(namespace: string, remedy: string): Error {
  return refusal(`the backup has no namespace ${namespace}: check --namespace, or ${remedy}.`);
}
