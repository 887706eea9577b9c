/** Answers `trivet update rollback`, `accept` and `retry`, on any node. The leader carries them out. */

import type { ValidParams } from '../../../admin/methods.ts';
import { AdminRefusal } from '../../../admin/server.ts';
import { randomUUID } from '../../../base/host/random.ts';
import { messageOf } from '../../../base/message-of.ts';
import type { ApiClient } from '../../../kubernetes/client/api-client.ts';
import { resources } from '../../../kubernetes/client/object-ref.ts';
import type { ComponentContext } from '../../component.ts';
import { isConfirmed } from '../../volumes/disks/requests.ts';
import { fleetInventory, imageInventory, inventoryOf } from '../apply/inventory.ts';
import { needsExamination } from '../handover/record.ts';
import { listNameOf, reportedSources } from '../read/source-status.ts';
import { examineData } from '../rollback/examine.ts';
import { findObstacle, returnableSets, usableSnapshots } from '../trial/outcomes.ts';
import type { TrialSite } from '../trial/trial-site.ts';
import { adviseChoices, adviseKept, describeSchedule } from './release-problems.ts';
import { appliedRelease, type TrialState, unprovenOf, verdictsOf } from './state.ts';
import { explainUnreadable, trialStateIn } from './stored-trial.ts';
import { requestIn, sendRequest, type TrialRequest, trialRef, type Verdict } from './verdicts.ts';

export interface ListReleases {
  readonly list: string;
  /** The origin of the release whose objects are applied. */
  readonly applied: string;
  /** Whether the last request is still to be carried out. */
  readonly isPending: boolean;
  readonly verdicts: readonly Verdict[];
  /** Sentences on a release that waits for a window. */
  readonly schedule?: string;
}

export interface ReleaseAnswer {
  readonly lists: readonly ListReleases[];
  /** The release that a request is about. */
  readonly origin?: string;
}

interface NamedList {
  readonly name: string;
  readonly inventory: string;
  readonly state: TrialState;
  readonly request: TrialRequest | null;
}

export interface RequestSite
  extends Pick<TrialSite, 'snapshots'>,
    Pick<ComponentContext, 'clock' | 'signal'> {
  readonly clusterName: () => string;
}

/** Rejects with `AdminRefusal`. */
export async function answerAboutReleases(
  client: ApiClient,
  { action: asked, list, force = false, confirm }: ValidParams<'update.release'>,
  site: RequestSite,
): Promise<ReleaseAnswer> {
  const action = asked === 'plan --with-data' ? 'rollback --with-data' : asked;
  const all = await readLists(client, list).catch(unavailable);
  if (action === 'status') return { lists: all.map(describe) };
  const chosen = choose(all, list, action);
  const request = { id: randomUUID(), ...planRequest(chosen.state, action, force) };
  const isRollback = request.action === 'undo' && !request.force && chosen.state.trial?.phase !== 'prepare';
  const obstacle = isRollback
    ? await findDataObstacle(client, site, chosen.state, request.withData === true)
    : null;
  if (obstacle !== null) {
    const choices = request.withData ? '' : ` ${adviseChoices(chosen.state, (option) => `add ${option}`)}`;
    throw new AdminRefusal(
      'invalid',
      `The release of ${request.origin} is not rolled back, because ${obstacle}.${choices}`,
    );
  }
  if (request.withData && !isConfirmed(site.clusterName(), (asked === action && confirm) || null))
    throw new AdminRefusal(
      'refused',
      `${describeDataPlan(chosen.state)} To go on: --confirm ${site.clusterName()}`,
    );
  await sendRequest(client, chosen.inventory, request).catch(unavailable);
  return { lists: [describe({ ...chosen, request })], origin: request.origin };
}

/** Lets all releases begin that wait for a window. Returns their origins. Rejects with `ApiError`. */
export async function beginScheduled(client: ApiClient): Promise<readonly string[]> {
  const origins: string[] = [];
  for (const { inventory, state } of await readLists(client, '')) {
    if (state.scheduled === undefined) continue;
    const { origin } = state.scheduled;
    await sendRequest(client, inventory, { id: randomUUID(), action: 'retry', origin, reason: '' });
    origins.push(origin);
  }
  return origins;
}

async function findDataObstacle(
  client: ApiClient,
  site: RequestSite,
  state: TrialState,
  hasConsent: boolean,
) {
  const set = hasConsent ? usableSnapshots(state) : null;
  if (set !== null) return await (await site.snapshots()).findObstacle(set);
  const { data } = appliedRelease(state);
  if (!data || !needsExamination(data)) return null;
  const { items: pods } = await client.list({ ...resources.pods, namespace: '' });
  return (await examineData({ ...site, site }, data, { pods, hasConsent })).obstacle;
}

function describeDataPlan(state: TrialState): string {
  const back = unprovenOf(state) ? state.good : state.previous;
  const copies = returnableSets(state).map(
    ({ claims, madeAt }) => `${claims.join(', ')} with the files of ${madeAt}`,
  );
  return `This would run ${back?.origin} on ${copies.join(', and ')}. The application would lose every write since then, even those that it has confirmed. The present files would stay as released volumes.`;
}

function unavailable(error: unknown): never {
  throw new AdminRefusal('unavailable', `The releases are not available: ${messageOf(error)}`);
}

/** Rejects if the state of the wanted list cannot be read. Default: all are wanted. */
async function readLists(client: ApiClient, wanted: string | undefined): Promise<readonly NamedList[]> {
  const sources = (await reportedSources(client)).map(
    (name) => [listNameOf(name), inventoryOf(name)] as const,
  );
  const reads = [['image', imageInventory], ['fleet', fleetInventory], ...sources].map(
    async ([name, inventory]) => {
      const object = await client.find(trialRef(inventory));
      const damage = name === (wanted ?? name) ? explainUnreadable(object) : null;
      if (damage !== null) throw new Error(damage);
      const state = trialStateIn(object);
      return state ? { name, inventory, state, request: requestIn(object) } : [];
    },
  );
  return (await Promise.all(reads)).flat();
}

function choose(all: readonly NamedList[], name: string | undefined, action: string): NamedList {
  const [first, second] = all.filter((one) => name === undefined || one.name === name);
  if (first !== undefined && second === undefined) return first;
  if (all.length === 0)
    throw new AdminRefusal(
      'invalid',
      'The site has no manifests from its image, a source or a fleet. To go back to an older system, build it with a higher version.',
    );
  const commands = all.map((one) => `"trivet update ${action} ${one.name}"`).join(' or ');
  throw new AdminRefusal('invalid', `Say whose release is meant: ${commands}.`);
}

function planRequest(
  state: TrialState,
  action: Exclude<ValidParams<'update.release'>['action'], 'status' | 'plan --with-data'>,
  force: boolean,
): Omit<TrialRequest, 'id'> {
  const refuse = (text: string) => new AdminRefusal('invalid', text);
  const { trial } = state;
  const applied = appliedRelease(state);
  if (trial?.phase === 'undo' || state.dataReturn)
    throw refuse(
      `The release of ${(trial?.release ?? applied).origin} is being rolled back: wait two minutes.`,
    );
  const failed = state.failures.findLast(({ isOutdated }) => !isOutdated);
  if (action === 'accept' || action === 'retry') {
    const origin = (action === 'accept' ? (trial?.release ?? failed) : failed)?.origin;
    if (origin === undefined)
      throw refuse(`There is no release to ${action}: the site runs ${applied.origin}.`);
    return { action, origin, reason: '' };
  }
  const { kept } = state.good;
  if (trial === null && failed && failed.outcome !== 'stopped' && kept && action === 'rollback') {
    if (force) return { action: 'undo', origin: failed.origin, reason: '', force };
    throw refuse(
      `The release of ${failed.origin} is rolled back already. ${adviseKept(kept, 'add --force')}`,
    );
  }
  // An operator may not have seen that the site was faster, and would go back two releases.
  if (trial === null && failed && failed.outcome !== 'stopped' && state.previous && !force)
    throw refuse(
      `The release of ${failed.origin} is rolled back already. To leave ${applied.origin} too, add --force.`,
    );
  if (action === 'rollback --with-data') return planDataReturn(state);
  // The machines may lack the images of the releases in between.
  const back = unprovenOf(state) ? state.good : state.previous;
  if (force && state.barredOffer !== null && state.barredOffer !== back?.origin)
    return { action: 'accept', origin: state.barredOffer, reason: '' };
  const obstacle = trial?.phase === 'prepare' ? null : findObstacle(state, force);
  if (obstacle !== null) {
    const advice = findObstacle(state, true)
      ? 'Publish the older application as a new release.'
      : adviseChoices(state, (option) => `add ${option}`);
    throw refuse(`The release of ${applied.origin} is not rolled back, because ${obstacle}. ${advice}`);
  }
  return {
    action: 'undo',
    origin: (trial?.release ?? applied).origin,
    reason: 'An operator has asked for a rollback.',
    force,
  };
}

function planDataReturn(state: TrialState): Omit<TrialRequest, 'id'> {
  const { origin } = appliedRelease(state);
  if (state.trial?.phase === 'prepare')
    throw new AdminRefusal(
      'invalid',
      `The release of ${state.trial.release.origin} has not changed any data yet: roll it back without --with-data.`,
    );
  if (returnableSets(state).length === 0)
    throw new AdminRefusal(
      'invalid',
      `The site has no snapshots from before the release of ${origin}. Only the rules snapshotFirst and undoData copy all PVCs, and keep the copies after a trial. Restore its PVCs from a backup.`,
    );
  return { action: 'undo', origin, reason: 'An operator has asked for a rollback.', withData: true };
}

function describe({ name, state, request }: NamedList): ListReleases {
  const outdated = new Set(state.failures.filter(({ isOutdated }) => isOutdated).map(({ origin }) => origin));
  return {
    list: name,
    applied: appliedRelease(state).origin,
    isPending:
      state.trial?.phase === 'undo' ||
      state.dataReturn !== undefined ||
      (request !== null && request.id !== state.handled),
    ...(state.scheduled && { schedule: describeSchedule(state.scheduled) }),
    verdicts: verdictsOf(state).filter(({ origin }) => !outdated.has(origin)),
  };
}
