/**
 * Reads all sources of configuration: the image's file, the files on the boot partition, the output of
 * `trivet config collect`, a systemd credential, the file of `trivet join`, and the cluster's settings.
 * `source-files.ts` reads each source, and `layers.ts` merges them.
 */
import path from 'node:path';
import { existsSync, readFileSync } from '../base/host/files.ts';
import {
  type OpenConfig,
  readImageConfig,
  type StackedConfig,
  stackSources,
  withoutForeignSecret,
  withSettings,
  withTags,
} from './layers.ts';
import { lookAtMachine, type MachineLook } from './machine/look-at-machine.ts';
import { machineStateFile } from './machine/state-file.ts';
import { enrolmentKeyFile, joinFile, memberFile, tagsFile } from './member-file.ts';
import { requireText } from './read-yaml.ts';
import {
  lookAtBootPartition,
  lookAtCredential,
  lookAtJoin,
  lookAtPlatform,
  lookAtSettings,
  lookAtTags,
  noTags,
  readIfPresent,
} from './source-files.ts';
import { withoutSecrets } from './without-secrets.ts';
import { YamlFaultsError } from './yaml-faults.ts';

/** The image's file cannot be read. */
class ConfigFileError extends Error {
  override readonly name = 'ConfigFileError';
}

/** The paths of the sources; null for a source that is not used. */
export interface ConfigPaths {
  /** The image's own configuration. */
  readonly image: string;
  /** The file on the boot partition. */
  readonly bootPartition: string | null;
  /** The output of `trivet config collect`. */
  readonly collected: string | null;
  /** The directory of systemd's credentials. */
  readonly credentials: string | null;
}

export interface LoadedConfig extends StackedConfig {
  /**
   * The data directory that the image's configuration names. It contains the saved texts of the sources, and
   * the files that show whether this machine is a member.
   */
  readonly home: string;
  /** Files in the data directory that contain texts of sources. A member's files must contain no secret. */
  readonly keptFiles: readonly string[];
  /**
   * Texts to save, as a fallback for later starts at which a source is missing or invalid. A null text
   * deletes the file.
   */
  readonly toKeep: readonly { readonly file: string; readonly text: string | null }[];
}

/** Files in the data directory, each with the last valid text of one source. */
const keptNames = {
  bootPartition: 'trivet.yaml',
  platform: 'platform-config.yaml',
  credential: 'credential-config.yaml',
} as const;

/**
 * Reads, merges and checks the sources, and adds the defaults. Throws `ConfigFileError` if the image's file
 * cannot be read, and `YamlFaultsError` if it is invalid. Problems with other sources are reported in their
 * layers.
 */
export function loadConfig(paths: ConfigPaths): LoadedConfig {
  const image = readImageConfig(readImageFile(paths.image), paths.image, needsNoSecret);
  const home = image.config.dataDirectory;
  const keptFile = (name: keyof typeof keptNames): string => path.join(home, keptNames[name]);
  const kept = (name: keyof typeof keptNames): { name: typeof name; kept: string | null } => ({
    name,
    kept: readIfPresent(keptFile(name)),
  });
  const machine = lookAtOwnSettings(paths, image.config);
  const sources = stackSources(image, [
    ...machine.sources,
    ...(paths.bootPartition === null
      ? []
      : [{ ...lookAtBootPartition(paths.bootPartition), ...kept('bootPartition') }]),
    ...(paths.collected === null ? [] : [{ ...lookAtPlatform(paths.collected), ...kept('platform') }]),
    ...(paths.credentials === null
      ? []
      : [{ ...lookAtCredential(paths.credentials), ...kept('credential') }]),
    ...lookAtJoin(home),
  ]);
  const tags = paths.collected === null ? noTags : lookAtTags(paths.collected, tagsFile(home));
  const own = isMember(image.config) ? withoutForeignSecret(sources) : sources;
  const tagged = tags.tags === null ? own : withTags(own, tags.tags, tags.note);
  const stacked = withSettings(tagged, isMember(image.config) ? lookAtSettings(home) : null);
  const toKeep = stacked.layers.flatMap(({ name, keep }) =>
    !isKept(name) || keep === undefined
      ? []
      : [{ file: keptFile(name), text: isMember(image.config) ? textToKeep(keep) : keep }],
  );
  const keptFiles = [...Object.values(keptNames).map((name) => path.join(home, name)), joinFile(home)];
  const { keep } = tags;
  const allToKeep = [...toKeep, ...machine.toKeep, ...(keep === undefined ? [] : [keep])];
  return { ...stacked, home, toKeep: allToKeep, keptFiles };
}

/** True for a member, and for a former member that can enrol again with its saved key. */
function needsNoSecret(config: OpenConfig): boolean {
  return isMember(config) || existsSync(enrolmentKeyFile(config.dataDirectory));
}

function isMember({ dataDirectory }: OpenConfig): boolean {
  return existsSync(memberFile(dataDirectory));
}

/**
 * Reads the result of `trivet config machine`, which is stored in the same directory as the result of
 * `trivet config collect`.
 */
function lookAtOwnSettings({ collected, bootPartition }: ConfigPaths, config: OpenConfig): MachineLook {
  if (collected === null || bootPartition === null) return { sources: [], toKeep: [] };
  const state = path.join(path.dirname(collected), path.basename(machineStateFile));
  return lookAtMachine(state, path.dirname(bootPartition), config.dataDirectory, isMember(config));
}

/** Whether the text of this source is saved in the data directory. */
function isKept(name: string): name is keyof typeof keptNames {
  return Object.hasOwn(keptNames, name);
}

/**
 * Returns the text that a member saves: without secret and token. Returns null if the secret or token cannot
 * be removed, so that the file is deleted.
 */
function textToKeep(text: string | null): string | null {
  const withdrawal = withoutSecrets(text ?? '');
  if (withdrawal.kind === 'nothing') return text;
  return withdrawal.kind === 'taken' ? withdrawal.bytes.toString('utf8') : null;
}

function readImageFile(file: string): string {
  try {
    return requireText(readFileSync(file), file);
  } catch (error) {
    if (error instanceof YamlFaultsError) throw error;
    const reason =
      (error as NodeJS.ErrnoException).code === 'ENOENT' ? 'it does not exist' : (error as Error).message;
    throw new ConfigFileError(
      `${file}: the configuration cannot be read: ${reason}. Name another with --config FILE.`,
    );
  }
}
