/**
 * `/openapi/v2` merged with the documents of extension servers. The merged document is built on request, and
 * only if one of the documents has changed.
 */
import { gzipSync } from 'node:zlib';
import { stringifyJson } from '../../api/schemas/json-text.ts';
import type { JsonObject } from '../../api/schemas/protobuf/json-value.ts';
import { mergeSwagger, type Swagger } from './merge-swagger.ts';
import type { RemoteVersion } from './remote-discovery.ts';

/**
 * @param own returns this server's own document
 * @param ownVersion must change whenever the document that `own` returns changes; not needed if it never
 *   changes
 * @returns the merged document as gzipped JSON, or null if no extension server has a document
 */
export type WholeSwagger = (own: () => unknown, ownVersion?: string) => Uint8Array | null;

interface Made {
  readonly ownVersion: string;
  readonly of: readonly Swagger[];
  readonly gzip: Uint8Array;
}

export function wholeSwagger(versions: () => readonly RemoteVersion[]): WholeSwagger {
  let last: Made | null = null;
  return (own, ownVersion = '') => {
    const others = byPriority(versions()).flatMap(({ swagger }) => (swagger === null ? [] : [swagger]));
    if (others.length === 0) return null;
    if (last === null || last.ownVersion !== ownVersion || !isSame(last.of, others)) {
      const merged = mergeSwagger(own() as JsonObject & Swagger, others);
      last = { ownVersion, of: others, gzip: gzipSync(stringifyJson(merged)) };
    }
    return last.gzip;
  };
}

function isSame(before: readonly Swagger[], now: readonly Swagger[]): boolean {
  return before.length === now.length && before.every((one, index) => one === now[index]);
}

/**
 * Sorts the documents by priority. If two documents define the same name differently, the first one keeps the
 * name.
 */
function byPriority(versions: readonly RemoteVersion[]): readonly RemoteVersion[] {
  const name = ({ service: { group, version } }: RemoteVersion): string => `${version}.${group}`;
  return versions.toSorted(
    (a, b) => b.service.groupPriority - a.service.groupPriority || (name(a) < name(b) ? -1 : 1),
  );
}
