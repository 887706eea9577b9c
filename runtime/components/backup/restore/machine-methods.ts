/** The requests of `trivet restore` that need no cluster, so that a blank machine answers them. */

import path from 'node:path';
import * as z from 'zod';
import { checkParams } from '../../../admin/check-params.ts';
import { askAgent, connectAdmin } from '../../../admin/client.ts';
import type { AdminHandlers } from '../../../admin/server.ts';
import { openBackup } from '../../../cluster/backup/backup-file.ts';
import { fileRequestSchema, repositorySchema } from '../../../cluster/backup/repository.ts';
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

const ofRepository = z.object({ repository: repositorySchema });
const siteParams = ofRepository.extend({
  id: z.string(),
  confirm: z.string(),
  replace: z.boolean(),
  withoutVolumes: z.boolean(),
});
const factsParams = ofRepository.partial().extend({ id: z.string() });
const uploadParams = z.object({ root: z.string().regex(/^upload\/[\w-]+$/), request: fileRequestSchema });

export function machineMethods(config: Config): AdminHandlers {
  const machine: Machine = {
    config: () => config,
    filesAt: (_node, root, signal) => async (request) => {
      await awaitDisk(config, root, signal);
      return await answerLocally(config, root, fileRequestSchema.parse(request));
    },
  };
  return {
    'restore.keys': (params, { signal }) =>
      readOperatorCopies(machine, checkParams(ofRepository, params).repository, signal),
    'restore.list': async (params, { signal }) => {
      await using session = await openSession(machine, checkParams(ofRepository, params).repository, signal);
      return backupsIn(await listSnapshots(session));
    },
    'restore.siteFacts': async (params, { signal }) => {
      const { repository, id } = checkParams(factsParams, params);
      const offered = readOfferedRelease();
      if (repository === undefined) return { offered };
      await using session = await openSession(machine, repository, signal);
      return { offered, saved: await chooseForSite(session, id) };
    },
    'restore.site': (params, { signal }) => restoreSite(machine, checkParams(siteParams, params), signal),
    'restore.openUpload': async (params, { signal }) => {
      const { sizeBytes } = checkParams(z.object({ sizeBytes: z.int().min(0) }), params);
      // On a blank machine, nothing else removes an upload that was cut off.
      if ((await askAgent(config.admin.socket, 'status')).clusterId === null)
        await removeUploads(config, async () => []);
      return { root: openUpload(config, sizeBytes, signal) };
    },
    'restore.upload': (params) => {
      const { root, request } = checkParams(uploadParams, params);
      return answerLocally(config, root, request);
    },
  };
}

async function chooseForSite(session: Session, id: string) {
  const backup = chooseBackup(backupsIn(await listSnapshots(session)), id, 'site');
  return { backup, manifest: await readManifest(session, backup) };
}

async function restoreSite(machine: Machine, params: z.infer<typeof siteParams>, signal: AbortSignal) {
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
