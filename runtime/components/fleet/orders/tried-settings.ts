/** The settings of addons share the trial of a revision's manifests. All others apply at once, and stay. */

import type { Settings } from '../../../config/cluster-settings.ts';
import type { ApiClient } from '../../../kubernetes/client/api-client.ts';
import { fleetInventory } from '../../manifests/apply/inventory.ts';
import { appliedRelease } from '../../manifests/state/state.ts';
import { loadSettings, trialStateIn } from '../../manifests/state/stored-trial.ts';
import { trialRef } from '../../manifests/state/verdicts.ts';

/** An undo must not bring back a revoked credential or a receiver that is gone, nor cut the site off. */
const untried = ['addons.fleet', 'addons.backup', 'addons.alerts'];

function isTried(key: string): boolean {
  return key.startsWith('addons.') && !untried.includes(key);
}

export function triedSettings(settings: Settings): Settings {
  return Object.fromEntries(Object.entries(settings).filter(([key]) => isTried(key)));
}

/** Returns the published settings, with the addons of the revision whose manifests are applied. */
export async function settingsInForce(client: ApiClient, published: Settings): Promise<Settings> {
  const state = trialStateIn(await client.find(trialRef(fleetInventory)));
  const tried = state && (await loadSettings(client, fleetInventory, appliedRelease(state).id));
  if (!tried) return published;
  return { ...Object.fromEntries(Object.entries(published).filter(([key]) => !isTried(key))), ...tried };
}
