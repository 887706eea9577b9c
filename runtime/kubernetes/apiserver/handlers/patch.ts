/**
 * Changes an object by a patch. A server-side apply also creates the object if there is none.
 * (k8s.io/apiserver/pkg/endpoints/handlers/patch.go)
 */

import type { ApiObject } from '../../api/objects/object-bytes.ts';
import { stringifyJson } from '../../api/schemas/json-text.ts';
import { isObject, type JsonObject, type JsonValue } from '../../api/schemas/protobuf/json-value.ts';
import type { ApiType } from '../../api/schemas/registry.ts';
import { ApiError, invalid } from '../../api/status.ts';
import { applyJsonPatch, PatchError } from '../patch/json-patch.ts';
import { applyMergePatch } from '../patch/merge-patch.ts';
import { applyStrategicMergePatch } from '../patch/strategic-merge-patch.ts';
import type { StoredObject } from '../storage/object-store.ts';
import { accountApply } from './account.ts';
import type { ApiRequest } from './api-request.ts';
import { asApiObject, checkBody } from './check-body.ts';
import { checkWeight } from './check-weight.ts';
import { createObject } from './create.ts';
import type { WriteDependencies } from './dependencies.ts';
import { type FieldValidation, inOneLine } from './read-body.ts';
import type { ServedKind } from './served-kind.ts';
import { type UpdateRequest, updateObject } from './update.ts';

export type PatchKind = 'json' | 'merge' | 'strategic' | 'apply';

const patchKinds: ReadonlyMap<string, PatchKind> = new Map([
  ['application/json-patch+json', 'json'],
  ['application/merge-patch+json', 'merge'],
  ['application/strategic-merge-patch+json', 'strategic'],
  ['application/apply-patch+yaml', 'apply'],
]);

/** Error messages quote at most this many characters of a patch. */
const maxQuotedCharacters = 10_000;

/** @throws ApiError (415) */
export function patchKindOf(contentType: string, takesStrategic = true): PatchKind {
  const kind = patchKinds.get((contentType.split(';')[0] as string).trim().toLowerCase());
  if (kind !== undefined && (takesStrategic || kind !== 'strategic')) return kind;
  const all = [...patchKinds].filter(([, one]) => takesStrategic || one !== 'strategic');
  const known = all.map(([name]) => name).join(', ');
  throw new ApiError(
    'UnsupportedMediaType',
    `the body of the request was in an unknown format - accepted media types include: ${known}`,
  );
}

export interface PatchRequest
  extends Omit<UpdateRequest, 'change' | 'isAccounted'>,
    Pick<ApiRequest, 'authorizeCreate'> {
  readonly patch: JsonValue;
  readonly patchKind: PatchKind;
  /**
   * Whether unknown and duplicate fields are ignored, reported as warnings, or refused. An apply always
   * refuses unknown fields.
   */
  readonly validation: FieldValidation;
  /** Paths of fields that occur twice in the patch. */
  readonly duplicates: readonly string[];
  /** The error message about duplicate keys in an apply; '' if there are none. */
  readonly repeated: string;
  /** Whether an apply takes over fields that other managers own. */
  readonly force: boolean;
}

export interface Patched {
  readonly stored: StoredObject;
  /** Whether an apply has created the object. */
  readonly isNew: boolean;
}

/** @throws ApiError */
export async function patchObject(
  kind: ServedKind,
  request: PatchRequest,
  dependencies: WriteDependencies,
): Promise<Patched> {
  if (request.patchKind === 'apply') return await applyObject(kind, request, dependencies);
  const change = (current: ApiObject): JsonValue => {
    const next = patchedBy(kind.type, request.patchKind, request.patch, current);
    validate(kind, request, next);
    return next;
  };
  const explain = (error: ApiError): ApiError =>
    error.reason === 'BadRequest' ? invalidPatch(request.patch, error.message) : error;
  return { stored: await updateObject(kind, { ...request, change, explain }, dependencies), isNew: false };
}

/**
 * Applies a patch to an object. This function treats an apply as a merge patch.
 * @throws ApiError
 */
export function patchedBy(
  type: ApiType | null,
  patchKind: PatchKind,
  patch: JsonValue,
  current: ApiObject,
): JsonValue {
  const document = current as JsonObject;
  try {
    switch (patchKind) {
      case 'json':
        return applyJsonPatch(document, patch);
      case 'strategic':
        if (type === null)
          throw new PatchError('malformed', 'objects of this kind do not support strategic merge patches');
        return applyStrategicMergePatch(type, document, patch);
      default:
        if (!isObject(patch)) throw new PatchError('malformed', 'a merge patch must be a JSON object');
        return applyMergePatch(document, patch);
    }
  } catch (error) {
    throw error instanceof PatchError ? toApiError(error) : error;
  }
}

/** @throws ApiError (422) */
function validate(
  kind: ServedKind,
  { validation, duplicates, patch, warn }: PatchRequest,
  next: JsonValue,
): void {
  if (validation === 'Ignore' || !isObject(next)) return;
  const faults = [
    ...kind.unknownFields(next).map((path) => `unknown field "${path}"`),
    ...duplicates.map((path) => `duplicate field "${path}"`),
  ];
  if (faults.length === 0) return;
  if (validation === 'Warn') {
    for (const fault of faults) warn(fault);
    return;
  }
  throw invalidPatch(patch, `strict decoding error: ${faults.join(', ')}`);
}

/**
 * Returns the error (422) for a patch that makes the object invalid.
 * @param why the reason why the patched object is invalid
 */
function invalidPatch(patch: JsonValue, why: string): ApiError {
  const text = JSON.stringify(stringifyJson(patch).slice(0, maxQuotedCharacters));
  const message = `Invalid value: ${text}: ${why}`;
  const error = { reason: 'FieldValueInvalid', field: 'patch', message } as const;
  return invalid({ group: '', kind: '' }, '', [error]);
}

function toApiError({ code, message }: PatchError): ApiError {
  switch (code) {
    case 'malformed':
      return new ApiError('BadRequest', message);
    case 'tooLarge':
      return new ApiError('RequestEntityTooLarge', message);
    case 'inapplicable':
      return new ApiError('Invalid', message);
  }
}

async function applyObject(
  kind: ServedKind,
  request: PatchRequest,
  dependencies: WriteDependencies,
): Promise<Patched> {
  const applied = asApiObject(request.patch);
  checkBody(kind, applied, request);
  checkWeight(kind, applied);
  const merge = (live: ApiObject | null): ApiObject => {
    const { fieldManager: manager, subresource, force, name } = request;
    const named = live === null ? { ...applied, metadata: { ...applied.metadata, name } } : applied;
    const merged = accountApply(kind, live, named, { manager, subresource, time: dependencies.now(), force });
    checkRepeated(request);
    return merged;
  };
  const update = { ...request, isAccounted: true, change: (live: ApiObject) => merge(live) as JsonObject };
  for (;;) {
    try {
      return { stored: await updateObject(kind, update, dependencies), isNew: false };
    } catch (error) {
      if (!isReason(error, 'NotFound') || request.subresource !== '') throw error;
    }
    await request.authorizeCreate();
    try {
      const stored = await createObject(
        kind,
        request.namespace,
        merge(null),
        { ...request, nameInPath: request.name, isAccounted: true },
        dependencies,
      );
      return { stored, isNew: true };
    } catch (error) {
      // If another request has created the object meanwhile, try again, and this time update the object.
      if (!isReason(error, 'AlreadyExists')) throw error;
    }
  }
}

/** @throws ApiError (400) */
function checkRepeated({ repeated, validation, warn }: PatchRequest): void {
  if (repeated === '' || validation === 'Ignore') return;
  const why = `error converting YAML to JSON: ${repeated}`;
  if (validation === 'Strict') throw new ApiError('BadRequest', `error strict decoding YAML: ${why}`);
  warn(inOneLine(why));
}

function isReason(error: unknown, reason: ApiError['reason']): boolean {
  return error instanceof ApiError && error.reason === reason;
}
