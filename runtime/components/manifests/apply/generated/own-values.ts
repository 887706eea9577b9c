/**
 * A site's own values, such as its shop's name, which a text can use like a generated value. They are in one
 * Secret that a fleet publishes, so one system image serves all sites. The builder uses this file too.
 */
import type { ApiClient } from '../../../../kubernetes/client/api-client.ts';
import { resources } from '../../../../kubernetes/client/object-ref.ts';
import { decode } from './text.ts';

export const ownValuesSecret = { namespace: 'kube-system', name: 'trivet-site-values' } as const;

const prefix = `${ownValuesSecret.namespace}/${ownValuesSecret.name}/`;

/** @param name such as `values.sign` */
export function idOfOwnValue(name: string): string {
  return prefix + name;
}

/** Returns null if the reference is to a generated value. */
export function ownValueIn(id: string): string | null {
  return id.startsWith(prefix) ? id.slice(prefix.length) : null;
}

/** The result has the values by their names. */
export async function readOwnValues(client: ApiClient): Promise<ReadonlyMap<string, string>> {
  const secret = await client.find({ ...resources.secrets, ...ownValuesSecret });
  return new Map(Object.entries(secret?.data ?? {}).map(([name, text]) => [name, decode(text)]));
}

/** Returns a clause. */
export function explainMissingValue(name: string): string {
  return `the site has no ${name}: list it under "recipeValues" in the fleet’s application.yaml, and run "trivet fleet apply"`;
}
