/** `trivet fleet apply`: checks the configuration of every site, and then uploads those that differ. */

import { messageOf } from '../../../runtime/base/message-of.ts';
import { pathOf } from '../../../runtime/components/fleet/format/layout.ts';
import { type Configuration, configurationSchema } from '../../../runtime/components/fleet/format/orders.ts';
import { BuildError } from '../../base/build-error.ts';
import { updateAdvice } from '../reports/outdated-sites.ts';
import { readReports } from '../reports/read-reports.ts';
import { lockFleet, writeFleet } from './change-fleet.ts';
import type { SiteEntry } from './fleet-directory.ts';
import { explainUndeliverable } from './images/check-delivery.ts';
import { inGroups } from './in-groups.ts';
import {
  type FleetAccess,
  nextNumber,
  openAccess,
  readOrder,
  requireRight,
  sealOrder,
} from './order-files.ts';
import { type BucketLock, lockBucket } from './publish/bucket-lock.ts';
import { type Comparison, compareSite, firstKeyOf, readersChange } from './publish/compare-site.ts';
import { GitHistory } from './publish/git-history.ts';
import { explainOutdated, explainRemovals, findOutdatedSites, nameSites } from './publish/guards.ts';
import { explainLostRevisions, hasLostRevision } from './publish/lost-revisions.ts';
import { openRenderer, type SiteRenderer } from './render/site-renderer.ts';
import { acceptedSites, type RevisionStep, stepRevision, type WavesRequest } from './waves/step-revision.ts';
import { clearProgress, readRollout, writeProgress, writeRollout } from './waves/stored-rollout.ts';

export interface PublishOptions {
  readonly isDryRun: boolean;
  /** Turns every refusal into a warning, except those of a rollout, and publishes for unchanged sites too. */
  readonly force: boolean;
  readonly overwrite?: boolean;
  /** The release waits for no window, also at sites for which it is published already. */
  readonly isUrgent?: boolean;
  readonly allowRemoval?: boolean;
  readonly waves?: WavesRequest;
  readonly environment?: NodeJS.ProcessEnv;
  /** Pull and build the images again, even if the bucket has images from the same inputs. */
  readonly updatesImages?: boolean;
  readonly warn: (text: string) => void;
  /** Gets the slow steps, and the lines of a container engine. */
  readonly onStep?: (text: string) => void;
  readonly onProgress?: (uploadedBytes: number) => void;
}

export interface Published {
  readonly revision: number;
  readonly changed: readonly { readonly site: string; readonly changes: readonly string[] }[];
  readonly unchanged: number;
  /** The sites that get nothing, because their Trivet is too old. */
  readonly skipped: readonly string[];
  /** The bytes of the images. */
  readonly uploadedBytes: number;
  readonly step: RevisionStep;
  /** Undefined unless exactly the files of this commit were published. */
  readonly commit: string | undefined;
}

interface Run extends PublishOptions {
  readonly access: FleetAccess;
  readonly renderer: SiteRenderer;
  readonly history: GitHistory;
}

/** Further faults are not shown. */
const maxFaults = 20;

export async function publishConfiguration(directory: string, options: PublishOptions): Promise<Published> {
  const { warn, force, environment = process.env, waves = { rules: {}, action: 'step' } } = options;
  using locked = await lockFleet(directory);
  const { fleet } = locked;
  const access = await openAccess(directory, fleet);
  requireRight(access, 'publish');
  const faults = new Set<string>();
  const fault = (text: string): void => void (faults.size < maxFaults && faults.add(text));
  const history = new GitHistory(directory);
  const commit = await history.cleanCommit();
  for (const folder of await history.emptySubmodules())
    fault(`${folder} is empty, so sites would delete its objects: git submodule update --init`);
  const { updatesImages, onStep, onProgress = () => {} } = options;
  const ofImages = { access: async () => access, updatesImages, onStep };
  using renderer = await openRenderer(fleet, { directory, environment, warn, fault, ...ofImages });
  const run = { ...options, access, renderer, history };
  await using lock = options.isDryRun
    ? null
    : await lockBucket(access.bucket, { holder: access.person.name, warn });
  const all = await inGroups(fleet.sites, async (site) =>
    compareSite(access, site, await renderer.contentOf(site)),
  );
  const outdated = await findOutdatedSites(access, all, warn);
  if (outdated.length > 0) warn(`${nameSites(outdated)}: ${updateAdvice}`);
  const skipped = force ? [] : outdated;
  const compared = all.filter(({ site }) => !skipped.includes(site.name));
  const stored = await readRollout(access);
  await checkChanges(run, [...faults], compared, acceptedSites(stored, compared));
  const revision = nextNumber([
    stored?.revision,
    ...compared.flatMap(({ site, found }) => [found, site.published?.revision]),
  ]);
  const read = (sites: SiteEntry[]) => readReports(directory, fleet, { sites });
  const step = await stepRevision(waves, { stored, compared, revision, read });
  // Publishing again in each step would restart the trials for which the rollout waits.
  const isForced = force && step.observation === null;
  if (options.isUrgent && step.stored) step.stored.isUrgent = true;
  const isUrgent = Boolean(options.isUrgent || (step.observation && step.stored?.isUrgent));
  const mayWait = ({ source }: Comparison) => isUrgent && source.urgent !== source.revision;
  const due = compared.filter((one) =>
    step.held.has(one) ? one.changesReaders : isForced || !one.isCurrent || mayWait(one),
  );
  const changed = due.map((one) => ({
    site: one.site.name,
    changes: step.held.has(one) ? [readersChange] : one.changes,
  }));
  const uploadedBytes = lock === null ? 0 : await renderer.images.upload({ force, onProgress });
  const result = {
    revision,
    uploadedBytes,
    changed,
    unchanged: compared.length - due.length,
    skipped,
    step,
    commit,
  };
  if (lock === null) return result;
  // The revision is recorded first, so that the uploads of a killed run do not look like a colleague's.
  for (const { site, found, isCurrent } of compared) if (isCurrent) site.published = { revision: found };
  for (const { site } of due) site.published = { revision };
  writeFleet(directory, fleet);
  if (step.stored) await writeRollout(access, lock, step.stored);
  await upload({ ...run, force: isForced, isUrgent }, lock, due, result);
  if (step.stored) await writeProgress(lock, step.stored, step.stored.digests.length - step.held.size);
  else if (waves.action !== 'step') await clearProgress(lock);
  return result;
}

async function checkChanges(
  { access, renderer, history, force, overwrite, allowRemoval, warn }: Run,
  faults: readonly string[],
  compared: readonly Comparison[],
  accepted: ReadonlySet<Comparison>,
): Promise<void> {
  const guard = (message: string | null, hasConsent: boolean | undefined, advice: string): void => {
    if (!message) return;
    if (force || hasConsent) warn(message);
    else throw new BuildError('publish', `${message}\nNothing was published. ${advice}`);
  };
  const partial = faults.some((one) => one.includes('Required value'))
    ? 'A partial object needs the annotation "trivet/patch: merge". '
    : '';
  guard(faults.join('\n'), false, `${partial}With --force, these faults are only warnings.`);
  const fresh = compared.filter((one) => !accepted.has(one) || one.changesReaders);
  guard(
    await explainOutdated(access.fleet, fresh, history),
    overwrite,
    'To replace that revision instead, add --overwrite.',
  );
  const isLost = await inGroups(compared, (one) => hasLostRevision(access, renderer, history, one));
  guard(
    explainLostRevisions(compared.filter((_, index) => isLost[index])),
    overwrite,
    'Run "git pull", check that you have all Secrets, and add --overwrite.',
  );
  guard(
    explainRemovals(compared.filter((one) => !accepted.has(one))),
    allowRemoval,
    'If files are missing, get them back: trivet fleet published SITE --secrets. If you mean it, add --allow-removal.',
  );
  guard(await explainUndeliverable(access, fresh), false, 'With --force, this is only a warning.');
}

async function upload(
  run: Run,
  lock: BucketLock,
  due: readonly Comparison[],
  published: Published,
): Promise<void> {
  let done = 0;
  await inGroups(due, async (one) => {
    const file = sealOrder(run.access, 'configuration', one.site, await configurationOf(run, one, published));
    await lock.put(pathOf('configuration', one.site.name), file);
    done += 1;
  }).catch((error: unknown) => {
    throw new BuildError(
      'publish',
      `${messageOf(error)} ${done} of ${due.length} sites were published: repeat the command.`,
    );
  });
}

async function configurationOf(
  { access, renderer, force, isUrgent }: Run,
  comparison: Comparison,
  { revision, commit, step }: Published,
): Promise<Configuration> {
  const { site, found } = comparison;
  // The content is put together again, because that of all sites may not fit into memory.
  const content = await renderer.contentOf(site);
  const source = {
    revision,
    commit,
    author: access.person.name,
    siteKey: firstKeyOf(site),
    forced: force ? revision : comparison.source.forced,
    urgent: isUrgent && !step.held.has(comparison) ? revision : comparison.source.urgent,
    rollout: step.held.size > 0 ? step.stored?.revision : undefined,
  };
  if (!step.held.has(comparison)) return { ...content, revision, source };
  // A withdrawn reader must not wait for a wave.
  const before = await readOrder(access, 'configuration', site, configurationSchema);
  if (before?.revision !== found)
    throw new BuildError('publish', `The configuration of ${site.name} has just changed.`);
  return { ...before, readers: content.readers, revision, source };
}
