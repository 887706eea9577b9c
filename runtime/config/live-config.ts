/** The whole configuration of a running node, which changes with the cluster's settings. Pure. */

import { firstEditionDefaults, lastEdition } from '../base/previous-version.ts';
import { type ConfigInForce, overlaySettings, type Settings, settableFields } from './cluster-settings.ts';
import { emptyTeam, permanentOperators, type Team, teamOf } from './team.ts';

export interface LiveConfig extends ConfigInForce {
  readonly localCopy: NonNullable<ConfigInForce['cluster']['localCopy']>;
  readonly blockedForPods: readonly string[];
  /** The cluster's settings that are in force. */
  readonly settings: Settings;
  /** All operators and colleagues. `operators` has only the full operators whose keys do not expire. */
  readonly team: Team;
}

const usualDefaults = { localCopy: 'all', blockedForPods: ['metadata', 'peers'] } as const;

/** Settings that take effect at the next start keep the value that they have in `atStart`. */
export function liveConfig(
  atStart: ConfigInForce,
  latest = atStart.settings ?? {},
  edition = 0,
  record = emptyTeam,
): LiveConfig {
  const waits = ([key]: readonly [string, unknown]): boolean => settableFields[key] === 'nextStart';
  const settings = Object.fromEntries([
    ...Object.entries(atStart.settings ?? {}).filter(waits),
    ...Object.entries(latest).filter((setting) => !waits(setting)),
  ]);
  const config = overlaySettings(atStart.base, settings);
  const team = teamOf(config.operators, record);
  const defaults = edition < lastEdition ? firstEditionDefaults : usualDefaults;
  return {
    ...config,
    team,
    operators: permanentOperators(team),
    localCopy: config.cluster.localCopy ?? defaults.localCopy,
    blockedForPods: config.cluster.blockedForPods ?? defaults.blockedForPods,
    base: atStart.base,
    settings,
  };
}
