/** Paths of the files in the data directory that are read with the configuration. */
import path from 'node:path';

/** Names the cluster that the node is a member of. A blank machine does not have this file. */
export function memberFile(dataDirectory: string): string {
  return path.join(dataDirectory, 'member.json');
}

/**
 * The key that was derived from the enrolment secret before the secret was removed from the configuration.
 */
export function enrolmentKeyFile(dataDirectory: string): string {
  return path.join(dataDirectory, 'enrolment-key.json');
}

/** The name of the node. A member keeps it if its host name changes. */
export function nodeNameFile(dataDirectory: string): string {
  return path.join(dataDirectory, 'identity', 'name');
}

/** The name of a node that joins its recovered cluster. Volumes refer to it, so the node keeps it. */
export function formerNameFile(dataDirectory: string): string {
  return path.join(dataDirectory, 'former-name');
}

/** The configuration from `trivet join`. */
export function joinFile(dataDirectory: string): string {
  return path.join(dataDirectory, 'join.yaml');
}

/** The cluster's settings, as this node last received them. */
export function settingsFile(dataDirectory: string, part = 'settings'): string {
  return path.join(dataDirectory, `${part}.json`);
}

/** The last tags from the machine's cloud. */
export function tagsFile(dataDirectory: string): string {
  return path.join(dataDirectory, 'platform-tags.json');
}

/** Holds `cluster.siteKey` from its removal from the configuration until the cluster has stored it. */
export function siteKeyFile(dataDirectory: string): string {
  return path.join(dataDirectory, 'site-key');
}
