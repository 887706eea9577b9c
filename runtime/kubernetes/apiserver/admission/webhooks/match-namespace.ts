/** Matches the namespace of a request against the selector of a webhook or policy. */
import { notFound } from '../../../api/status.ts';
import type { Asked } from '../plugin.ts';
import type { Reads } from '../reads.ts';
import { matchesSelector } from './match-rules.ts';

/**
 * A Namespace object is matched by its own labels. Other cluster-scoped objects always match.
 * @throws ApiError if the namespace does not exist
 */
export async function matchesNamespace(reads: Reads, selector: unknown, asked: Asked): Promise<boolean> {
  const { resource, namespace, object, old } = asked;
  const isNamespace = resource.group === '' && resource.resource === 'namespaces';
  if (isNamespace) return matchesSelector(selector, (object ?? old)?.metadata.labels ?? {});
  // Most selectors are empty and match every namespace. Do not read the namespace for them.
  if (namespace === '' || selectsAll(selector)) return true;
  const found = await reads.get('namespaces', '', namespace);
  if (found === null) throw notFound({ group: '', resource: 'namespaces' }, namespace);
  return matchesSelector(selector, found.metadata.labels ?? {});
}

function selectsAll(selector: unknown): boolean {
  const { matchLabels = {}, matchExpressions = [] } = (selector ?? {}) as Record<string, object>;
  return Object.keys(matchLabels).length === 0 && Object.keys(matchExpressions).length === 0;
}
