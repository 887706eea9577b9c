/** Restores a held site with the requests of `trivet restore`. All functions reject with full sentences. */

import { asOperator } from '../../../admin/as-operator.ts';
import type { AdminClient } from '../../../admin/client.ts';
import { pause } from '../../../base/clock.ts';
import { openPlace } from '../../../cluster/backup/reported-backup.ts';
import { type Repository, repositorySchema, type StoredBackup } from '../../../cluster/backup/repository.ts';
import { planCopies } from '../../../cluster/backup/restore-plan.ts';
import type { ComponentContext } from '../../component.ts';
import { backupsOf } from '../format/backups.ts';
import type { SiteKey } from '../format/site-key.ts';
import type { Hold, RestoreOrder } from './hold.ts';

export interface RestoreChoice {
  readonly password: string;
  /** '' for the newest backup. */
  readonly id: string;
  /** Consent to a backup whose files were copied while they changed. */
  readonly force: boolean;
}

const noLimit = { timeoutMilliseconds: 0 };

/** Returns the backup that the choice means. */
export function checkBackup(
  context: ComponentContext,
  key: SiteKey,
  hold: Hold,
  { password, id, force }: RestoreChoice,
): Promise<StoredBackup> {
  return withAgent(context, async (agent) => {
    const repository = repositoryOf(key, hold, password);
    const { backup, manifest } = (await agent.request('restore.siteFacts', { repository, id }, noLimit))
      .saved!;
    const risk = planCopies(manifest.volumes, id !== '').find(({ needs }) => needs);
    if (risk && !force) throw new Error(`The PVC ${risk.text}. To restore it anyway, add --force.`);
    return backup;
  });
}

/** After a success, this waits for the agent to restart as the first member of the restored cluster. */
export async function restoreSite(
  context: ComponentContext,
  key: SiteKey,
  hold: Hold,
  { password, id, isCarried }: RestoreOrder,
): Promise<void> {
  const repository = repositoryOf(key, hold, password);
  await withAgent(context, async (agent) => {
    if (isCarried) {
      const backups = await agent.request('restore.list', { repository }, noLimit);
      // The report names only complete backups, so the command has promised the last of these.
      const newest = backups.find((one) => one.isComplete || one.id === id);
      if (newest && newest.id !== id)
        throw new Error(
          `The replacement was prepared for the backup ${id}, but the old machine has since made ${newest.id} of ${newest.madeAt}. Name one in the request, and after a theft the older one.`,
        );
      await checkBackup(context, key, hold, { password, id, force: false });
    }
    const choices = { confirm: context.config().cluster.name, replace: false, withoutVolumes: false };
    await agent.request('restore.site', { repository, id, ...choices }, noLimit);
  });
  await pause(context.clock, 600_000, context.signal);
}

function repositoryOf(key: SiteKey, { backup }: Hold, password: string): Repository {
  const place = backup?.access?.place;
  if (typeof place === 'string') return openPlace(place, password);
  const folder = place === undefined ? null : backupsOf(key, place);
  if (folder === null) throw new Error('The site does not know where its backups are: use "trivet restore".');
  return repositorySchema.parse({ ...folder, password });
}

function withAgent<Result>({ config }: ComponentContext, use: (agent: AdminClient) => Promise<Result>) {
  return asOperator({ socket: config().admin.socket, operator: 'the fleet’s restore' }, use);
}
