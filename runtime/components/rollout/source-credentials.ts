/**
 * Keeps the password and the query of the update source out of the API, where viewers could read them. An
 * update contains the recipe's secrets. The leader asks a machine for the whole URL instead.
 */

import { compareVersions } from '../../base/version-order.ts';
import type { ApiObject } from '../../kubernetes/api/objects/object-bytes.ts';
import { factsIn, type SourceFacts } from '../nodes/system-facts.ts';

export function withoutCredentials(url: string): string {
  const parsed = URL.parse(url);
  return parsed?.username || parsed?.password || parsed?.search ? parsed.origin + parsed.pathname : url;
}

export function publishedSource(source: SourceFacts | null): SourceFacts | null {
  if (source === null || withoutCredentials(source.url) === source.url) return source;
  return { ...source, url: withoutCredentials(source.url), hasCredentials: true };
}

/** Asks the machines with this source, the newest version first, because it may have a new password. */
export async function wholeUrl(
  { url }: SourceFacts,
  nodes: readonly ApiObject[],
  ask: (node: string) => Promise<string>,
): Promise<string> {
  const versionOf = (node: ApiObject): string => factsIn(node)?.version ?? '';
  const holders = nodes.filter((node) => factsIn(node)?.source?.url === url);
  for (const { metadata } of holders.sort((a, b) => compareVersions(versionOf(b), versionOf(a)))) {
    const whole = await ask(metadata.name ?? '').catch(() => '');
    if (withoutCredentials(whole) === url) return whole;
  }
  throw new Error(`No machine that has the password of ${url} answers: see "trivet status".`);
}
