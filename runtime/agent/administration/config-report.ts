/**
 * Reports the configuration that the agent is using, and whether the sources of that configuration have
 * changed since the agent read them.
 */

import path from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { readdirSync, statSync } from '../../base/host/files.ts';
import { monotonicNow } from '../../base/host/time.ts';
import { type Settings, settableFields, settingsParts } from '../../config/cluster-settings.ts';
import { type ConfigReport, configWarnings, explainConfig } from '../../config/explain.ts';
import { type OpenConfig, withSettings } from '../../config/layers.ts';
import { type ConfigPaths, type LoadedConfig, loadConfig } from '../../config/load.ts';
import { joinFile, memberFile, settingsFile } from '../../config/member-file.ts';

/**
 * Whether two configurations are the same. If one of them has neither a secret nor a token, these two fields
 * are not compared. The reason is that Trivet removes secret and token from a member's files, but cannot
 * remove them from the cloud's user data.
 */
function isSame(now: OpenConfig, inForce: OpenConfig): boolean {
  if (isDeepStrictEqual(now, inForce)) return true;
  return (
    (hasNoSecret(now) || hasNoSecret(inForce)) &&
    isDeepStrictEqual(withoutSecret(now), withoutSecret(inForce))
  );
}

function hasNoSecret({ cluster }: OpenConfig): boolean {
  return cluster?.secret === undefined && cluster?.token === undefined && cluster?.siteKey === undefined;
}

function withoutSecret(config: OpenConfig): OpenConfig {
  if (config.cluster === undefined) return config;
  const { secret: _, token: __, siteKey: ___, ...cluster } = config.cluster;
  return { ...config, cluster };
}

/**
 * Returns the cluster's settings that are in force on a running node. The node has received all settings, but
 * some take effect only at its next start.
 */
function settingsInForce(now: LoadedConfig, inForce: LoadedConfig): Settings | null {
  if (now.settings === null && inForce.settings === null) return null;
  const isLive = ([key]: readonly [string, unknown]): boolean => settableFields[key] !== 'nextStart';
  return Object.fromEntries([
    ...Object.entries(now.settings ?? {}).filter(isLive),
    ...Object.entries(inForce.settings ?? {}).filter((entry) => !isLive(entry)),
  ]);
}

/**
 * Reports the configuration in force. Reads the sources again, so that a cloud is no longer reported as
 * unreachable if it has answered meanwhile.
 */
export function reportConfig(inForce: LoadedConfig, paths: ConfigPaths): ConfigReport {
  try {
    const now = loadConfig(paths);
    const present = withSettings(inForce, settingsInForce(now, inForce));
    if (isSame(now.base, inForce.base) && isSame(now.config, present.config)) return explainConfig(now);
    return { ...explainConfig(present), changed: true };
  } catch {
    // `loadConfig` throws only if the image's own configuration file cannot be read or is invalid. Report
    // that as a change.
    return { ...explainConfig(inForce), changed: true };
  }
}

interface Seen {
  readonly inForce: LoadedConfig;
  readonly stamp: string;
  readonly atMilliseconds: number;
  readonly warnings: readonly string[];
}

/** `status` reads the sources again after this time, even if their files look unchanged. */
const lookMilliseconds = 30_000;

/** Reports the configuration of a running agent. */
export class ConfigReporter {
  readonly #inForce: () => LoadedConfig;
  readonly #paths: ConfigPaths;
  #seen: Seen | null = null;

  constructor(inForce: () => LoadedConfig, paths: ConfigPaths) {
    this.#inForce = inForce;
    this.#paths = paths;
  }

  report(): ConfigReport {
    return reportConfig(this.#inForce(), this.#paths);
  }

  /**
   * The warnings for `status`. Some clients request the status several times a second, and parsing the
   * sources would take most of the time. So the sources are parsed again only if their files or the
   * configuration in force have changed, or after `lookMilliseconds`.
   */
  warnings(): readonly string[] {
    const inForce = this.#inForce();
    const stamp = stampOf(this.#paths, inForce.home);
    const atMilliseconds = monotonicNow();
    const seen = this.#seen;
    const isRecent = seen !== null && atMilliseconds - seen.atMilliseconds < lookMilliseconds;
    if (isRecent && seen.inForce === inForce && seen.stamp === stamp) return seen.warnings;
    const warnings = configWarnings(this.report());
    this.#seen = { inForce, stamp, atMilliseconds, warnings };
    return warnings;
  }
}

/** Returns the times and sizes of the sources' files. */
function stampOf({ image, bootPartition, collected, credentials }: ConfigPaths, home: string): string {
  const settings = settingsParts.map((part) => settingsFile(home, part));
  const files = [image, collected, credentials, ...settings, memberFile(home), joinFile(home)];
  // The file on the boot partition can have several names.
  const onBoot = bootPartition === null ? [] : filesIn(path.dirname(bootPartition));
  return [...files, ...onBoot].map((file) => (file === null ? '' : timeAndSize(file))).join();
}

function filesIn(directory: string): readonly string[] {
  try {
    return readdirSync(directory).map((name) => path.join(directory, name));
  } catch {
    return [];
  }
}

function timeAndSize(file: string): string {
  const found = statSync(file, { throwIfNoEntry: false });
  return found === undefined ? '' : `${found.mtimeMs}:${found.size}`;
}
