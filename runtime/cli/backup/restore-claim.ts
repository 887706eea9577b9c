/** `trivet restore --claim` fills one claim of a running site. */
import type { AdminClient } from '../../admin/client.ts';
import type { OpenBackup } from '../../cluster/backup/backup-file.ts';
import { describeSource, findSavedVolume, joinManifests } from '../../cluster/backup/manifest.ts';
import type { Repository } from '../../cluster/backup/repository.ts';
import {
  type PlanItem,
  planCopies,
  planRunningImages,
  planRunningReleases,
  withoutConsent,
} from '../../cluster/backup/restore-plan.ts';
import { splitKey } from '../../kubernetes/client/object-ref.ts';
import { print } from '../print.ts';
import type { Input } from '../words/command.ts';
import { usageError } from '../words/command-error.ts';
import { noLimit } from './connection.ts';
import { destinationOf } from './move-claim.ts';
import { withPassword } from './open-repository.ts';
import { stepPrinter } from './report.ts';
import { backupItem, showPlan } from './show-plan.ts';
import { uploadVolumes } from './upload-volumes.ts';

/** Both are `NAMESPACE/NAME`. */
interface ClaimNames {
  readonly claim: string;
  readonly as: string;
}

export function claimOf(input: Input): ClaimNames | null {
  const claim = input.text('claim');
  if (claim === undefined) return null;
  const name = input.text('as') ?? claim;
  const as = name.includes('/') ? name : `${claim.split('/')[0]}/${name}`;
  const pattern = /^[a-z0-9][a-z0-9-]*\/[a-z0-9][a-z0-9.-]*$/;
  if (!pattern.test(claim)) throw usageError('--claim must be NAMESPACE/NAME, such as default/data-db-0.');
  if (!pattern.test(as)) throw usageError('--as must be NAME or NAMESPACE/NAME, in lower case.');
  return { claim, as };
}

/** Without a file and `from`, the files come from the repository of the addon. */
export async function restoreClaim(
  client: AdminClient,
  names: ClaimNames,
  { file, from }: { readonly file: OpenBackup | null; readonly from: Repository | null },
  input: Input,
): Promise<void> {
  const { claim, as } = names;
  const destination = destinationOf(input);
  const repository = from && (await withPassword(client, from, input));
  const { plan, id } = await planClaim(client, names, file, repository, input);
  if (!showPlan(input, plan)) return;
  const choices = {
    as,
    confirm: input.text('confirm') ?? '',
    eraseFirst: input.flag('eraseFirst'),
    ...destination,
  };
  const waiting = { ...noLimit, onEvent: stepPrinter(input) };
  const fromFile = async ({ archive, header: { madeAt } }: OpenBackup) => {
    const volume = findSavedVolume(archive?.manifest ?? joinManifests([]), claim);
    await client.request('restore.claim', { ...choices, volume, madeAt });
    const root = await uploadVolumes(client, archive!, [volume], input);
    return await client.request('restore.claim', { ...choices, volume, madeAt, root }, waiting);
  };
  const fromRepository = () =>
    repository === null
      ? client.request('backups.restoreClaim', { ...choices, claim, id }, waiting)
      : client.request('restore.claimFrom', { ...choices, claim, id, repository }, waiting);
  const result = await (file ? fromFile(file) : fromRepository());
  const source = result?.source ? describeSource(result.source) : 'the backup';
  print(input, { claim: as, ...result, plan }, [
    result?.state === 'restored'
      ? `The PVC ${as} is restored from ${source}.`
      : `The PVC ${as} gets a new volume with the files of ${source} when a pod needs it. The pod waits for the files.`,
    ...(result?.notes ?? []),
  ]);
}

/** Also returns the ID of the backup that the plan is about. */
async function planClaim(
  client: AdminClient,
  { claim, as }: ClaimNames,
  file: OpenBackup | null,
  repository: Repository | null,
  input: Input,
): Promise<{ readonly plan: readonly PlanItem[]; readonly id: string }> {
  const id = input.text('backup') ?? '';
  const target = splitKey(as);
  const params = {
    claim,
    target,
    id,
    ...(file === null && { repository: repository ?? ('addon' as const) }),
  };
  const facts = await client.request('restore.claimFacts', params, noLimit);
  const saved = file
    ? { backup: file.header, manifest: file.archive?.manifest ?? joinManifests([]) }
    : facts.saved!;
  const volume = findSavedVolume(saved.manifest, claim);
  const namespace = { from: volume.namespace, to: target.namespace };
  const plan = [
    backupItem(saved.backup),
    ...planRunningReleases(saved.manifest.releases, facts.running, namespace),
    ...planRunningImages(volume.writers ?? [], facts.writers ?? []),
    ...planCopies([volume], id !== ''),
  ];
  const isCopy = as !== claim && !facts.exists;
  return { plan: isCopy ? plan.map(withoutConsent) : plan, id: facts.saved?.backup.id ?? id };
}
