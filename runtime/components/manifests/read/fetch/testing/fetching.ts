/** Fetches a source in tests, and describes the outcome in one text. */
import { gunzipSync } from 'node:zlib';
import { sourcesSchema } from '../../../../../config/manifests-schema.ts';
import { fetchSource } from '../fetch-source.ts';
import type { FetchRequest, Revision } from '../fetched.ts';

interface Item {
  readonly metadata: { readonly name: string };
  readonly data: { readonly value: string };
}

/**
 * Returns a function that fetches a source, and remembers the accepted revision as a cluster does. It
 * resolves with `NAME=VALUE` for each ConfigMap, with `unchanged`, or with the problem.
 */
export function openFetcher() {
  let known: { readonly settings: string; readonly revision: Revision } | null = null;
  return async (fields: object, credentials: FetchRequest['credentials'] = null): Promise<string> => {
    const source = sourcesSchema.element.parse({ name: 'shop', ...fields });
    const settings = JSON.stringify(source);
    const hasList = known?.settings === settings;
    const outcome = await fetchSource({ source, credentials, accepted: known?.revision ?? null, hasList });
    if (outcome.kind !== 'fetched') return outcome.kind === 'failed' ? outcome.problem : outcome.kind;
    known = { settings, revision: outcome.revision };
    const { items } = JSON.parse(gunzipSync(outcome.packed).toString()) as { items: readonly Item[] };
    return items.map(({ metadata, data }) => `${metadata.name}=${data.value}`).join(' ');
  };
}
