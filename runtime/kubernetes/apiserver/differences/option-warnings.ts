/** Finds the options in a request's query for which the table has a warning. Pure. */

import type { Registry } from '../../api/schemas/registry.ts';
import { readFlag } from '../request/flags.ts';
import type { ResourceRequest } from '../request/request-info.ts';
import { warningsOfFields } from './field-warnings.ts';

const kindsByVerb: Readonly<Record<string, readonly string[]>> = {
  get: ['GetOptions'],
  list: ['ListOptions'],
  watch: ['ListOptions'],
  create: ['CreateOptions'],
  update: ['UpdateOptions'],
  patch: ['PatchOptions'],
  delete: ['DeleteOptions'],
  deletecollection: ['DeleteOptions', 'ListOptions'],
};

const kindsBySubresource = new Map([
  ['pods/log', ['PodLogOptions']],
  ['pods/exec', ['PodExecOptions']],
  ['pods/attach', ['PodAttachOptions']],
  ['pods/portforward', ['PodPortForwardOptions']],
]);

export function warningsOfQuery(
  registry: Registry,
  { verb, resource, subresource }: ResourceRequest,
  query: URLSearchParams,
): readonly string[] {
  // The query of a proxied request belongs to its receiver.
  if (query.size === 0 || subresource === 'proxy') return [];
  const kinds = kindsBySubresource.get(`${resource}/${subresource}`) ?? kindsByVerb[verb] ?? [];
  return kinds.flatMap((kind) => {
    const given = (registry.kind({ group: '', version: 'v1', kind })?.fields ?? [])
      .filter(({ json }) => query.has(json))
      .map(({ json, of }) => [
        json,
        of.kind === 'scalar' && of.scalar === 'bool' ? readFlag(query, json) : query.get(json),
      ]);
    return warningsOfFields(kind, { ...Object.fromEntries(given), watch: verb === 'watch' });
  });
}
