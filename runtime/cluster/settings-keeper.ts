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
  overlaySettings,
  parseSettings,
  type Settings,
  type SettingsPart,
  validateSettings,
} from '../config/cluster-settings.ts';
import { type EditionSettings, editionSettings, parseEdition } from '../config/editions.ts';
import { settingsFile } from '../config/member-file.ts';
import type { Config } from '../config/schema.ts';

/** The sections with settings that can change while the node runs. */
export type LiveSettings = Pick<Config, 'roles' | 'cluster' | 'updates' | 'scheduler' | 'registries'> &
  EditionSettings;

export interface SettingsKeeper {
  /** The settings that can change while the node runs. */
  readonly now: LiveSettings;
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
  { dataDirectory, base, roles, cluster, updates, scheduler, registries }: ConfigInForce,
  files: BackgroundFiles,
  log: Log,
  onChange: (now: LiveSettings, settings: Settings) => void,
): SettingsKeeper {
  const read = (part: SettingsPart): string => readTextIfPresent(settingsFile(dataDirectory, part)) ?? '{}';
  const known = { settings: read('settings'), registries: read('registries') };
  let edition = parseEdition(readTextIfPresent(settingsFile(dataDirectory, 'edition')));
  let now: LiveSettings = {
    roles,
    cluster,
    updates,
    scheduler,
    registries,
    ...editionSettings(cluster, edition),
  };
  let saved = Promise.resolve();
  const apply = (): void => {
    const settings = joinParts((each) => known[each]);
    const config = overlaySettings(base, settings);
    now = { ...config, ...editionSettings(config.cluster, edition) };
    onChange(now, settings);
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
