/**
 * Keeps the cluster's settings on one node, as the leader last reported them. They are saved on disk, so that
 * the node can also start without its peers. Settings that can change while the node runs take effect at
 * once.
 */

import { hash } from 'node:crypto';
import type { BackgroundFiles } from '../base/files/background-files.ts';
import { readTextIfPresent } from '../base/files/durable.ts';
import type { Log } from '../base/logging/log.ts';
import {
  type ConfigInForce,
  joinParts,
  parseSettings,
  type SettingsPart,
  validateSettings,
} from '../config/cluster-settings.ts';
import { parseEdition } from '../config/editions.ts';
import { type LiveConfig, liveConfig } from '../config/live-config.ts';
import { settingsFile } from '../config/member-file.ts';

export interface SettingsKeeper {
  readonly now: LiveConfig;
  /**
   * Takes the settings as text. The leader reads them from its own state, and other nodes get them from the
   * leader.
   */
  hear(text: string, part?: SettingsPart): void;
  /** Takes the edition of the cluster's defaults (`config/editions.ts`). */
  hearEdition(edition: number): void;
  /** Identifies the text of a part that this node has. */
  digestOf(part: SettingsPart): string;
  /** Resolves when the settings that were heard last are on the disk, or could not be saved. */
  readonly saved: Promise<void>;
}

/** @param onChange called after each change, and at once if the saved edition changes any default */
export function openSettingsKeeper(
  config: ConfigInForce,
  files: BackgroundFiles,
  log: Log,
  onChange: (now: LiveConfig) => void,
): SettingsKeeper {
  const { dataDirectory } = config;
  const read = (part: SettingsPart): string => readTextIfPresent(settingsFile(dataDirectory, part)) ?? '{}';
  const known = { settings: read('settings'), registries: read('registries'), addons: read('addons') };
  let edition = parseEdition(readTextIfPresent(settingsFile(dataDirectory, 'edition')));
  let now = liveConfig(config);
  let saved = Promise.resolve();
  const apply = (): void => {
    now = liveConfig(
      config,
      joinParts((each) => known[each]),
      edition,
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
  if (edition > 0) apply();
  return {
    get now() {
      return now;
    },
    get saved() {
      return saved;
    },
    digestOf: (part) => settingsDigest(known[part]),
    hear: (text, part = 'settings') => {
      const heard = text === known[part] ? null : parseSettings(text, part);
      if (heard === null) return;
      known[part] = text;
      apply();
      // The certificates of registries would fill the console.
      log.info(part === 'settings' ? { settings: heard } : {}, `the cluster’s ${part} have changed`);
      for (const problem of validateSettings(heard).problems)
        log.warn(`a setting of the cluster: ${problem}`);
      save(part, text);
    },
    hearEdition: (heard) => {
      if (heard === edition) return;
      edition = heard;
      apply();
      save('edition', String(edition));
    },
  };
}

export function settingsDigest(text: string): string {
  return hash('sha256', text).slice(0, 16);
}
