/** Answers `trivet update rollback`, `accept` and `retry`, on any node. The leader carries them out. */

import * as z from 'zod';
import { checkParams } from '../../../admin/check-params.ts';
import { AdminRefusal } from '../../../admin/server.ts';
import { randomUUID } from '../../../base/host/random.ts';
import { messageOf } from '../../../base/message-of.ts';
import type { ApiClient } from '../../../kubernetes/client/api-client.ts';
import { fleetInventory, imageInventory, inventoryOf } from '../inventory.ts';
import { listNameOf, reportedSources } from '../source-status.ts';
import { findObstacle, usableSnapshots } from './outcomes.ts';
import { adviseDataReturn } from './release-problems.ts';
import { appliedRelease, type TrialState, unprovenOf, verdictsOf } from './state.ts';
import { explainUnreadable, trialStateIn } from './stored-trial.ts';
import type { TrialSite } from './trial-site.ts';
import { requestIn, sendRequest, type TrialRequest, trialRef, type Verdict } from './verdicts.ts';

const paramsSchema = z.object({
  action: z.enum(['status', 'rollback', 'rollback --with-data', 'accept', 'retry']),
  /** `image`, `fleet`, or the name of a source. Default: the only list that the site has. */
  list: z.string().max(100).optional(),
  force: z.boolean().optional(),
});

export interface ListReleases {
  readonly list: string;
  /** The origin of the release whose objects are applied. */
  readonly applied: string;
  /** Whether the last request is still to be carried out. */
  readonly isPending: boolean;
  readonly verdicts: readonly Verdict[];
}

interface ReleaseAnswer {
  readonly lists: readonly ListReleases[];
  /** The release that a request is about. */
  readonly origin?: string;
}

declare module '../../../admin/methods.ts' {
  interface AdminMethods {
    'update.release': { params: z.input<typeof paramsSchema>; result: ReleaseAnswer };
  }
}

interface NamedList {
  readonly name: string;
  readonly inventory: string;
  readonly state: TrialState;
  readonly request: TrialRequest | null;
}

/** Rejects with `AdminRefusal`. */
export async function answerAboutReleases(
  client: ApiClient,
  params: unknown,
  snapshots: TrialSite['snapshots'],
): Promise<ReleaseAnswer> {
  const { action, list, force = false } = checkParams(paramsSchema, params);
  const all = await readLists(client, list).catch(unavailable);
  if (action === 'status') return { lists: all.map(describe) };
  const chosen = choose(all, list, action);
  const request = { id: randomUUID(), ...planRequest(chosen.state, action, force) };
  const set = request.withData ? usableSnapshots(chosen.state) : null;
  const obstacle = set && (await (await snapshots()).findObstacle(set));
  if (obstacle)
    throw new AdminRefusal(
      'invalid',
      `The release of ${request.origin} is not rolled back, because ${obstacle}.`,
    );
  await sendRequest(client, chosen.inventory, request).catch(unavailable);
  return { lists: [describe({ ...chosen, request })], origin: request.origin };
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
  action: Exclude<z.infer<typeof paramsSchema>['action'], 'status'>,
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
      : `If the previous release can use the data as it is now, add --force.${adviseDataReturn(state, 'add --with-data')}`;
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
  if (usableSnapshots(state) === null)
    throw new AdminRefusal(
      'invalid',
      `The site has no snapshots from before the release of ${origin}. Only the rules snapshotFirst and undoData make them. Restore its PVCs from a backup.`,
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
    verdicts: verdictsOf(state).filter(({ origin }) => !outdated.has(origin)),
  };
}
