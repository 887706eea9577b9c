/** Reads `metav1.DeleteOptions` from a request. */

import { isObject, type JsonObject } from '../../api/schemas/protobuf/json-value.ts';
import type { Registry } from '../../api/schemas/registry.ts';
import { ApiError, invalid } from '../../api/status.ts';
import { warningsOfFields } from '../differences/field-warnings.ts';
import { readFlag } from '../request/flags.ts';
import type { ApiRequest } from './api-request.ts';
import type { DeleteRequest } from './delete.ts';
import { decodeBody, readEncoding, readText } from './read-body.ts';
import { schemaOf } from './served-kind.ts';
import { checkDryRun } from './write-options.ts';

/**
 * Reads the options from the query and from a body in any encoding. The body takes precedence.
 * @throws ApiError (400, 415, 422)
 */
export function readDeleteOptions(
  registry: Registry,
  {
    query,
    body,
    contentType,
    warn,
  }: Pick<ApiRequest, 'query' | 'body' | 'contentType'> & Pick<DeleteRequest, 'warn'>,
): Omit<DeleteRequest, 'name' | 'namespace' | 'user' | 'admission' | 'warn'> {
  const sent = body.length === 0 ? {} : readSent(registry, body, contentType);
  for (const sentence of warningsOfFields('DeleteOptions', sent)) warn(sentence);
  return readDeleteOptionsOf(query, sent);
}

/** The options may be in protobuf even if the deleted kind has no protobuf. */
function readSent(registry: Registry, body: Uint8Array, contentType: string | undefined): JsonObject {
  const encoding = readEncoding(contentType, true);
  const sent =
    encoding === 'protobuf'
      ? decodeBody(registry, body, schemaOf(registry, { group: '', version: 'v1', kind: 'DeleteOptions' }))
      : readText(body, encoding).value;
  if (isObject(sent) && (sent.kind ?? 'DeleteOptions') === 'DeleteOptions') return sent;
  throw new ApiError('BadRequest', 'decoded object cannot be converted to DeleteOptions');
}

/**
 * @param sent the options of the body, which take precedence over the query.
 * @throws ApiError (422)
 */
export function readDeleteOptionsOf(
  query: URLSearchParams,
  sent: JsonObject,
): ReturnType<typeof readDeleteOptions> {
  const preconditions = isObject(sent.preconditions) ? sent.preconditions : {};
  const propagation = String(sent.propagationPolicy ?? query.get('propagationPolicy') ?? '');
  const dryRun = Array.isArray(sent.dryRun) ? sent.dryRun.map(String) : query.getAll('dryRun');
  const errors = checkDryRun(dryRun);
  if (!['', 'Background', 'Foreground', 'Orphan'].includes(propagation)) {
    const message = `Unsupported value: ${JSON.stringify(propagation)}: supported values: "Foreground", "Background", "Orphan", "nil"`;
    errors.push({ reason: 'FieldValueNotSupported', field: 'propagationPolicy', message });
  }
  const implied = readOrphanDependents(query, sent);
  if (implied !== null && propagation !== '') {
    const message = `Invalid value: ${JSON.stringify(propagation)}: orphanDependents and deletionPropagation cannot be both set`;
    errors.push({ reason: 'FieldValueInvalid', field: 'propagationPolicy', message });
  }
  const grace = sent.gracePeriodSeconds ?? query.get('gracePeriodSeconds');
  const graceSeconds = grace === null || grace === undefined || grace === '' ? null : Number(grace);
  if (graceSeconds !== null && !Number.isInteger(graceSeconds)) {
    const message = `Invalid value: ${JSON.stringify(String(grace))}: must be a whole number of seconds`;
    errors.push({ reason: 'FieldValueInvalid', field: 'gracePeriodSeconds', message });
  }
  if (errors.length > 0) throw invalid({ group: 'meta.k8s.io', kind: 'DeleteOptions' }, '', errors);
  return {
    dryRun: dryRun.length > 0,
    uid: String(preconditions.uid ?? query.get('uid') ?? ''),
    resourceVersion: String(preconditions.resourceVersion ?? query.get('resourceVersion') ?? ''),
    graceSeconds: graceSeconds !== null && graceSeconds < 0 ? 1 : graceSeconds,
    propagation: propagation === '' ? implied : (propagation as DeleteRequest['propagation']),
  };
}

/**
 * Returns the propagation policy for which the older option `orphanDependents` stands; null without the
 * option.
 * @throws ApiError (400)
 */
function readOrphanDependents(query: URLSearchParams, sent: JsonObject): DeleteRequest['propagation'] {
  const name = 'orphanDependents';
  const orphans = sent[name] ?? (query.has(name) ? readFlag(query, name) : null);
  if (orphans === null) return null;
  if (typeof orphans !== 'boolean') throw new ApiError('BadRequest', `${name} must be true or false`);
  return orphans ? 'Orphan' : 'Background';
}
