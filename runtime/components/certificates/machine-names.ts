/** Finds the names with which an application could pose as the dashboard or the registry. */

import { X509Certificate } from 'node:crypto';
import { isIP, isIPv4 } from 'node:net';
import { oncePerObject } from '../../base/once-per-object.ts';
import type { Config } from '../../config/schema.ts';
import type { NodeObject } from '../../kubernetes/api/objects/object-bytes.ts';

export function machineNamesOf({ api, cluster }: Config, nodes: readonly string[]): readonly string[] {
  const floating = cluster.address === undefined ? [] : [`${cluster.name}.local`];
  return [...nodes.flatMap((name) => [name, `${name}.local`]), ...floating, ...api.names];
}

/** Returns the cluster's name in `.local`, and the IPv4 addresses at which its machines answer. */
export function ownHostsOf(
  { cluster }: Pick<Config, 'cluster'>,
  nodes: readonly NodeObject[],
): readonly string[] {
  const ofNodes = nodes.flatMap((node) => node.status?.addresses ?? []).map((one) => one.address);
  return [
    `${cluster.name}.local`.toLowerCase(),
    ...[cluster.address ?? '', ...ofNodes.sort()].filter((one) => isIPv4(one)),
  ];
}

export function findMachineName(hosts: readonly string[], names: readonly string[]): string | undefined {
  const covered = coveredBy(names);
  return hosts.find((host) => isIP(host) !== 0 || /^\*\.[^.]+$/.test(host) || covered.has(host));
}

const coveredBy = oncePerObject(
  (names: readonly string[]) =>
    new Set(names.flatMap((name) => [name, name.replace(/^[^.]+/, '*')]).map((name) => name.toLowerCase())),
);

/** Checks the signature, because the owner of a Secret can write its annotations. */
export function isSignedBy(chain: string, authority: string): boolean {
  try {
    return new X509Certificate(chain).verify(new X509Certificate(authority).publicKey);
  } catch {
    return false;
  }
}
