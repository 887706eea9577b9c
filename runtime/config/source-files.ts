/** Reads each source of configuration: its text, or why there is none. `layers.ts` merges the sources. */
import path from 'node:path';
import { openScoped } from '../base/files/scoped-file.ts';
import { readdirSync, readFileSync, readSync } from '../base/host/files.ts';
import { orNull } from '../base/or-null.ts';
import { joinParts, type Settings } from './cluster-settings.ts';
import { decodeCollected } from './collect/collected.ts';
import { type Tags, tagsRecord } from './collect/tags.ts';
import { decodeYaml } from './decode-yaml.ts';
import type { ObservedSource, Sight } from './layers.ts';
import { joinFile, settingsFile } from './member-file.ts';
import { findMisnamed } from './misnamed.ts';
import { maxConfigCharacters } from './schema.ts';

const credentialName = 'trivet.config';
/** A file with this name on the boot partition requests a factory reset (`trivet-reset-request.service`). */
const resetName = 'factory-reset';

type Look = Omit<ObservedSource, 'name' | 'kept'>;

export function lookAtBootPartition(file: string): Look {
  const { sight, remarks } = lookForFile(file);
  const names = listDirectory(path.dirname(file));
  const resets = findMisnamed(resetName, names, names.includes(resetName));
  return {
    // A machine on which Trivet was installed has this file in /etc.
    title: `The configuration ${file.startsWith('/etc/') ? 'of the machine' : 'on the boot partition'}`,
    place: file,
    sight,
    remarks: [
      ...remarks,
      ...resets.map(
        (name) => `Found ${name} on the boot partition: for a factory reset, rename it to ${resetName}.`,
      ),
    ],
  };
}

/** Reads a file on the boot partition. Also notices a file whose name Windows has changed. */
export function lookForFile(file: string): { readonly sight: Sight; readonly remarks: readonly string[] } {
  const directory = path.dirname(file);
  const names = listDirectory(directory);
  const sight = readSource(file);
  const wanted = path.basename(file);
  const misnamed = findMisnamed(wanted, names, sight !== null);
  if (sight === null) return { sight: lookBeside(directory, names, wanted, misnamed), remarks: [] };
  const remarks = misnamed.map(
    (name) => `${name} in ${directory} is not read, because ${wanted} is there, too.`,
  );
  return { sight, remarks };
}

/**
 * Explains why `wanted` was not found: the directory cannot be read, a file has a similar name, or there is
 * no such file.
 */
function lookBeside(
  directory: string,
  names: readonly string[],
  wanted: string,
  misnamed: readonly string[],
): Sight {
  // If the boot partition could not be mounted, its directory is empty.
  if (names.length === 0) return { kind: 'unreadable', problem: `${directory} cannot be read` };
  if (misnamed.length === 0) return { kind: 'nothing', note: 'is not there' };
  return { kind: 'unreadable', problem: `found ${misnamed.join(', ')}: rename it to ${wanted}` };
}

export function lookAtPlatform(file: string): Look {
  const title = 'The configuration of the platform';
  const text = readIfPresent(file);
  if (text === null) {
    return { title, place: 'platform', sight: { kind: 'away', note: 'has not been asked' } };
  }
  const collected = decodeCollected(text);
  if (collected === null) {
    return { title, place: file, sight: { kind: 'unreadable', problem: `${file} is damaged` } };
  }
  return { title, place: collected.place, sight: collected.sight };
}

interface TagsSight {
  readonly tags: Tags | null;
  /** Why saved tags from an earlier start are used; null if the tags are current. */
  readonly note: string | null;
  /** The tags to save for later starts. */
  readonly keep: { readonly file: string; readonly text: string | null } | undefined;
}

export const noTags: TagsSight = { tags: null, note: null, keep: undefined };

/**
 * Returns the machine's tags in its cloud. If the cloud did not answer, returns the saved tags, so that the
 * node keeps its failure domain.
 */
export function lookAtTags(collectedFile: string, kept: string): TagsSight {
  const tags = decodeCollected(readIfPresent(collectedFile) ?? '')?.tags ?? null;
  if (tags === null)
    return {
      tags: tagsRecord.decode(readIfPresent(kept)),
      note: 'no tags could be read this time',
      keep: undefined,
    };
  return { tags, note: null, keep: { file: kept, text: tagsRecord.encode(tags) } };
}

export function lookAtCredential(directory: string): Look {
  const sight = readSource(path.join(directory, credentialName));
  return {
    title: 'The configuration in the credential',
    place: `credential ${credentialName}`,
    sight: sight ?? { kind: 'nothing', note: 'is not there' },
  };
}

/** A character has at most three bytes, and a file can begin with a three-byte byte-order mark. */
const maxBytes = 3 * maxConfigCharacters + 3;

/** Reads a file that a person has written, in any supported encoding. Returns null if it does not exist. */
function readSource(file: string): Sight | null {
  try {
    const bytes = readStart(file, maxBytes + 1);
    const decoded = bytes.length > maxBytes ? null : decodeYaml(bytes);
    if (decoded === null || (decoded.kind === 'text' && decoded.text.length > maxConfigCharacters))
      return { kind: 'unreadable', problem: `${file} is far too large for a configuration` };
    if (decoded.kind === 'text') return { kind: 'text', text: decoded.text };
    return { kind: 'unreadable', problem: `${file}, line ${decoded.line}: ${decoded.problem}` };
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    return code === 'ENOENT' ? null : { kind: 'unreadable', problem: `${file} cannot be read: ${message}` };
  }
}

/** Reads at most `limitBytes` from the start of the file. */
function readStart(file: string, limitBytes: number): Buffer {
  using opened = openScoped(file, 'r');
  const bytes = Buffer.alloc(limitBytes);
  let size = 0;
  for (let count = -1; count !== 0 && size < limitBytes; size += count)
    count = readSync(opened.descriptor, bytes, size, limitBytes - size, null);
  return bytes.subarray(0, size);
}

/** Returns no source if there is no file from `trivet join`. */
export function lookAtJoin(home: string): readonly ObservedSource[] {
  const place = joinFile(home);
  const text = readIfPresent(place);
  const title = 'The configuration from "trivet join"';
  return text === null ? [] : [{ name: 'join', title, place, sight: { kind: 'text', text }, kept: null }];
}

/** Returns the cluster's settings, as this node last received them; null if there are none. */
export function lookAtSettings(home: string): Settings | null {
  const settings = joinParts((part) => readIfPresent(settingsFile(home, part)) ?? '');
  return Object.keys(settings).length === 0 ? null : settings;
}

export function readIfPresent(file: string): string | null {
  return orNull(() => readFileSync(file, 'utf8'));
}

/** Names of folders end with a slash, so that the Raspberry Pi's folder `trivet` is no misnamed file. */
function listDirectory(directory: string): readonly string[] {
  const entries = orNull(() => readdirSync(directory, { withFileTypes: true })) ?? [];
  return entries.map((entry) => (entry.isDirectory() ? `${entry.name}/` : entry.name)).sort();
}
