/** The requests of `trivet restore` that need no cluster, so that a blank machine answers them. */

import path from 'node:path';
import { askAgent, connectAdmin } from '../../../admin/client.ts';
import type { Served, ValidParams } from '../../../admin/methods.ts';
import { openBackup } from '../../../cluster/backup/backup-file.ts';
import { blankMethods } from '../../../cluster/backup/methods.ts';
import { fileRequestSchema } from '../../../cluster/backup/repository.ts';
import { sendState } from '../../../cluster/backup/transfer-state.ts';
import type { Config } from '../../../config/schema.ts';
import { readOfferedRelease } from '../../manifests/state/applied-releases.ts';
import { backupPaths } from '../paths.ts';
import {
  backupsIn,
  chooseBackup,
  datastoreFile,
  listSnapshots,
  readManifest,
} from '../repository/catalog.ts';
import { readOperatorCopies } from '../repository/operator-keys.ts';
import { runRestic } from '../restic/run-restic.ts';
import { type Machine, openSession, type Session } from '../restic/session.ts';
import { answerLocally, openUpload, removeUploads } from '../stores/local-stores.ts';
import { temporaryIn } from '../temporary.ts';
import { awaitDisk } from './await-disk.ts';

export function machineMethods(config: Config): Served {
  const machine: Machine = {
    config: () => config,
    filesAt: (_node, root, signal) => async (request) => {
      await awaitDisk(config, root, signal);
      return await answerLocally(config, root, fileRequestSchema.parse(request));
    },
  };
  return blankMethods.serve({
    'restore.keys': ({ repository }, { signal }) => readOperatorCopies(machine, repository, signal),
    'restore.list': async ({ repository }, { signal }) => {
      await using session = await openSession(machine, repository, signal);
      return backupsIn(await listSnapshots(session));
    },
    'restore.siteFacts': async ({ repository, id }, { signal }) => {
      const offered = readOfferedRelease();
      if (repository === undefined) return { offered };
      await using session = await openSession(machine, repository, signal);
      return { offered, saved: await chooseForSite(session, id) };
    },
    'restore.site': (params, { signal }) => restoreSite(machine, params, signal),
    'restore.openUpload': async ({ sizeBytes }, { signal }) => {
      // On a blank machine, nothing else removes an upload that was cut off.
      if ((await askAgent(config.admin.socket, 'status')).clusterId === null)
        await removeUploads(config, async () => []);
      return { root: openUpload(config, sizeBytes, signal) };
    },
    'restore.upload': ({ root, request }) => answerLocally(config, root, request),
  });
}

async function chooseForSite(session: Session, id: string) {
  const backup = chooseBackup(backupsIn(await listSnapshots(session)), id, 'site');
  return { backup, manifest: await readManifest(session, backup) };
}

async function restoreSite(machine: Machine, params: ValidParams<'restore.site'>, signal: AbortSignal) {
  const { repository, confirm, replace } = params;
  await using stack = new AsyncDisposableStack();
  const session = stack.use(await openSession(machine, repository, signal));
  const { backup, manifest } = await chooseForSite(session, params.id);
  const file = path.join(temporaryIn(backupPaths(machine.config()).scratch, stack), datastoreFile);
  await runRestic(session, ['dump', '--no-lock', `--target=${file}`, backup.snapshot, `/${datastoreFile}`]);
  const state = stack.adopt(await openBackup(file), (opened) => opened.close());
  const client = stack.adopt(await connectAdmin(machine.config().admin.socket), (opened) => opened.close());
  await sendState(client, state, { confirm, replace, password: repository.password });
  // The agent restarts right after the last request, so clean up first.
  await stack.disposeAsync();
  signal.throwIfAborted();
  const volumes = params.withoutVolumes ? undefined : { manifest, repository };
  await askAgent(machine.config().admin.socket, 'restore.finish', { volumes }, { timeoutMilliseconds: 0 });
  return { backup, manifest };
}
