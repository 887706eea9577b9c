/**
 * Keeps the cluster's settings on one node, as the leader last reported them. They are saved on disk, so that
 * the node can also start without its peers. Settings that can change while the node runs take effect at
 * once.
 */

import { hash } from 'node:crypto';
import type { BackgroundFiles } from '../base/files/background-files.ts';
import { readTextIfPresent } from '../base/files/durable.ts';
import type { Log } from '../base/logging/log.ts';
import { editionName, parseEdition } from '../base/previous-version.ts';
import {
  type ConfigInForce,
  joinParts,
  parseSettings,
  validateSettings,
} from '../config/cluster-settings.ts';
import { type LiveConfig, liveConfig } from '../config/live-config.ts';
import { settingsFile } from '../config/member-file.ts';
import { emptyTeam, parseTeam } from '../config/team.ts';

/** The parts of which a member reports a digest. The record of the team travels like the settings. */
export const furtherParts = ['registries', 'addons', 'access', 'team'] as const;
export const sharedParts = ['settings', ...furtherParts] as const;
export type SharedPart = (typeof sharedParts)[number];
export type FurtherParts = { [Part in (typeof furtherParts)[number]]?: string | undefined };

export interface SettingsKeeper {
  readonly now: LiveConfig;
  /**
   * Takes the settings as text. The leader reads them from its own state, and other nodes get them from the
   * leader.
   */
  hear(text: string, part?: SharedPart): void;
  /** Takes the edition of the cluster's defaults (`base/previous-version.ts`). */
  hearEdition(edition: number): void;
  /** Identifies the text of a part that this node has. */
  digestOf(part: SharedPart): string;
  /** Resolves when the settings that were heard last are on the disk, or could not be saved. */
  readonly saved: Promise<void>;
}

/** @param onChange called after each change, and at once if an edition or a team is saved */
export function openSettingsKeeper(
  config: ConfigInForce,
  files: BackgroundFiles,
  log: Log,
  onChange: (now: LiveConfig) => void,
  clusterId = '',
): SettingsKeeper {
  const { dataDirectory } = config;
  const read = (part: SharedPart): string => readTextIfPresent(settingsFile(dataDirectory, part)) ?? '{}';
  const known = Object.fromEntries(sharedParts.map((part) => [part, read(part)])) as Record<
    SharedPart,
    string
  >;
  let team = parseTeam(known.team) ?? emptyTeam;
  // The saved record may be from a cluster that this one has replaced.
  let highestSerial = team.clusterId === clusterId ? team.serial : 0;
  let edition = parseEdition(readTextIfPresent(settingsFile(dataDirectory, editionName)));
  let now = liveConfig(config);
  let saved = Promise.resolve();
  const apply = (): void => {
    now = liveConfig(
      config,
      joinParts((each) => known[each]),
      edition,
      team,
    );
    onChange(now);
  };
  const save = (name: string, text: string): void => {
    saved = files.write(settingsFile(dataDirectory, name), text).catch((error: unknown) => {
      // The disk may be full. The settings take effect all the same, and after a restart the leader reports
      // them again.
      log.warn(`The cluster’s settings could not be kept for the next start: ${(error as Error).message}`);
    });
  };
  const hearTeam = (text: string): void => {
    const heard = text === known.team ? team : text === '{}' ? emptyTeam : parseTeam(text);
    // A leader that was cut off, or has just been elected, may still have an older record.
    if (heard === null || heard.serial < highestSerial) return;
    highestSerial = heard.serial;
    if (text === known.team) return;
    [known.team, team] = [text, heard];
    apply();
    save('team', text);
  };
  if (edition > 0 || team.serial > 0) apply();
  return {
    get now() {
      return now;
    },
    get saved() {
      return saved;
    },
    digestOf: (part) => settingsDigest(known[part]),
    hear: (text, part = 'settings') => {
      if (part === 'team') return hearTeam(text);
      const heard = text === known[part] ? null : parseSettings(text, part);
      if (heard === null) return;
      known[part] = text;
      apply();
      // The certificates of registries would fill the console.
      log.info(
        part === 'settings' ? { settings: heard } : {},
        `the cluster’s ${part === 'access' ? 'settings for access' : part} have changed`,
      );
      for (const problem of validateSettings(heard).problems)
        log.warn(`a setting of the cluster: ${problem}`);
      save(part, text);
    },
    hearEdition: (heard) => {
      if (heard === edition) return;
      edition = heard;
      apply();
      save(editionName, String(edition));
    },
  };
}

export function settingsDigest(text: string): string {
  return hash('sha256', text).slice(0, 16);
}
