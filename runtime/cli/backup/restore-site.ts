/** `trivet restore` of a whole site, on a blank machine. */
import type { AdminClient } from '../../admin/client.ts';
import type { OpenBackup } from '../../cluster/backup/backup-file.ts';
import type { Manifest } from '../../cluster/backup/manifest.ts';
import type { RestoreChoices } from '../../cluster/backup/methods.ts';
import type { Repository } from '../../cluster/backup/repository.ts';
import {
  type PlanItem,
  planCopies,
  planMissingData,
  planSiteReleases,
} from '../../cluster/backup/restore-plan.ts';
import { sendState } from '../../cluster/backup/transfer-state.ts';
import { print } from '../print.ts';
import type { Input } from '../words/command.ts';
import { noLimit } from './connection.ts';
import { withPassword } from './open-repository.ts';
import { manifestLines, percentOf, shownHeader } from './report.ts';
import { backupItem, showPlan } from './show-plan.ts';
import { uploadVolumes } from './upload-volumes.ts';

export async function restoreSiteFromFile(
  client: AdminClient,
  backup: OpenBackup,
  input: Input,
): Promise<void> {
  const { withoutVolumes, ...choices } = choicesOf(input);
  const { header } = backup;
  const archive = withoutVolumes ? null : backup.archive;
  const manifest = archive?.manifest ?? null;
  const facts = await client.request('restore.siteFacts', { id: '' });
  const plan = [
    backupItem(header),
    ...planSiteReleases(header.releases, facts.offered),
    ...planData(manifest, input),
  ];
  if (!showPlan(input, plan)) return;
  await sendState(
    client,
    backup,
    { ...choices, withoutSecrets: input.flag('withoutSecrets') },
    percentOf(input, 'datastore', header.sizeBytes),
  );
  const saved = manifest ? [...manifest.volumes, ...manifest.images] : [];
  const root = archive && saved.length > 0 ? await uploadVolumes(client, archive, saved, input) : '';
  const volumes = manifest === null ? undefined : { manifest, repository: { address: `:${root}` } };
  await client.request('restore.finish', { volumes }, noLimit);
  reportSite(input, input.args[0]!, { ...shownHeader(header), plan }, manifest);
}

export async function restoreSiteFromRepository(
  client: AdminClient,
  from: Repository,
  input: Input,
): Promise<void> {
  const choices = choicesOf(input);
  const named = { repository: await withPassword(client, from, input), id: input.text('backup') ?? '' };
  const facts = await client.request('restore.siteFacts', named, noLimit);
  const saved = facts.saved!;
  const plan = [
    backupItem(saved.backup),
    ...planSiteReleases(saved.manifest.releases, facts.offered),
    ...planData(choices.withoutVolumes ? null : saved.manifest, input),
  ];
  if (!showPlan(input, plan)) return;
  // The plan holds only for the backup that it has shown.
  const params = { ...choices, ...named, id: saved.backup.id };
  const { backup, manifest } = await client.request('restore.site', params, noLimit);
  reportSite(
    input,
    `the backup ${backup.id} of ${backup.madeAt}`,
    { backup, plan },
    choices.withoutVolumes ? null : manifest,
  );
}

function planData(manifest: Manifest | null, input: Input): readonly PlanItem[] {
  return [
    ...planCopies(manifest?.volumes ?? [], input.text('backup') !== undefined),
    ...planMissingData(manifest),
    {
      topic: 'note',
      text: 'the original may still run, so CSI and NFS volumes wait for "trivet backups take-over". A bucket gets backups again after that command, or when the original has missed one',
    },
  ];
}

function choicesOf(input: Input): RestoreChoices {
  return {
    confirm: input.text('confirm') ?? '',
    replace: input.flag('replace'),
    withoutVolumes: input.flag('withoutVolumes'),
  };
}

function reportSite(input: Input, source: string, facts: object, manifest: Manifest | null): void {
  if (input.flag('json'))
    process.stdout.write(`${JSON.stringify({ restored: true, ...facts, ...manifest })}\n`);
  else
    print(input, null, [
      ...manifestLines(manifest),
      'left out:  the cluster’s settings for enrolment and node.disks, which describe the old machines',
      `The agent starts again and begins a new cluster with the data of ${source}. Blank machines join it, or wait for "trivet nodes approve" if enrolment was closed; see trivet status.`,
      'The new cluster has a new CA, so trivet and kubectl refuse it at first: see docs/restore.md#after-a-restore-or-recovery.',
      ...(manifest?.volumes.length ? ['Each pod starts when its volumes are restored.'] : []),
    ]);
}
