/**
 * Keeps the cluster's settings on one node, as the leader last reported them. They are saved on disk, so that
 * the node can also start without its peers. Settings that can change while the node runs take effect at
 * once.
 */
import {
  type ConfigInForce,
  judgeSettings,
  overlaySettings,
  parseSettings,
  type Settings,
} from '../config/cluster-settings.ts';
import { settingsFile } from '../config/member-file.ts';
import type { Config } from '../config/schema.ts';
import type { BackgroundFiles } from '../files/background-files.ts';
import { readTextIfPresent } from '../files/durable.ts';
import type { Log } from '../logging/log.ts';

/** The sections with settings that can change while the node runs. */
export type LiveSettings = Pick<Config, 'roles' | 'cluster' | 'updates' | 'scheduler'>;

export interface SettingsKeeper {
  /** The settings that can change while the node runs. */
  readonly now: LiveSettings;
  /**
   * Takes the settings as text. The leader reads them from its own state, and other nodes get them from the
   * leader.
   */
  hear(text: string): void;
  /** Resolves when the settings that were heard last are on the disk, or could not be saved. */
  readonly saved: Promise<void>;
}

export function openSettingsKeeper(
  { dataDirectory, base, roles, cluster, updates, scheduler }: ConfigInForce,
  files: BackgroundFiles,
  log: Log,
  onChange: (now: LiveSettings, settings: Settings) => void,
): SettingsKeeper {
  const file = settingsFile(dataDirectory);
  let known = readTextIfPresent(file) ?? '{}';
  let now: LiveSettings = { roles, cluster, updates, scheduler };
  let saved = Promise.resolve();
  return {
    get now() {
      return now;
    },
    get saved() {
      return saved;
    },
    hear: (text) => {
      if (text === known) return;
      const settings = parseSettings(text);
      if (settings === null) return;
      known = text;
      now = overlaySettings(base, settings);
      onChange(now, settings);
      log.info({ settings }, 'the cluster’s settings have changed');
      for (const problem of judgeSettings(settings).problems)
        log.warn(`a setting of the cluster: ${problem}`);
      saved = files.write(file, text).catch((error: unknown) => {
        // The disk may be full. The settings take effect all the same, and after a restart the leader reports
        // them again.
        log.warn(`The cluster’s settings could not be kept for the next start: ${(error as Error).message}`);
      });
    },
  };
}
