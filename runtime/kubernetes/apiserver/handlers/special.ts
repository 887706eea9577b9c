/**
 * Shared functions for requests with special handlers. These are reviews (answered, but not stored), and
 * subresources with a kind of their own, such as `scale`.
 */

import { apiVersionOf } from '../../api/api-version.ts';
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import { decodeFromStore } from '../../api/objects/object-bytes.ts';
import type { GroupVersionKind } from '../../api/schemas/registry.ts';
import { unknownFields } from '../../api/schemas/unknown-fields.ts';
import { ApiError, notFound } from '../../api/status.ts';
import { writeAnswer } from './answer.ts';
import { type ApiRequest, formOf, type Service } from './api-request.ts';
import type { Kinds, ResourceName } from './kinds.ts';
import { readBody, readEncoding, readFieldValidation } from './read-body.ts';
import type { ApiAnswer } from './serve.ts';
import type { ServedKind } from './served-kind.ts';
import { schemaOf, storageKeyOf } from './served-kind.ts';

export interface SpecialRequest {
  readonly service: Service;
  readonly kinds: Kinds;
  readonly request: ApiRequest;
}

/** @throws ApiError */
export type SpecialHandler = (asked: SpecialRequest) => Promise<ApiAnswer>;

/** Keys are `GROUP/RESOURCE` or `GROUP/RESOURCE/SUBRESOURCE`; the core group is ''. */
export type SpecialHandlers = Readonly<Record<string, SpecialHandler>>;

export function specialName({ group, resource, subresource }: ApiRequest['info']): string {
  return `${group}/${resource}${subresource === '' ? '' : `/${subresource}`}`;
}

/**
 * The kind of a resource.
 * @param name the resource whose kind is returned. Default: the resource of the request
 */
export function kindOf({ kinds, request: { info } }: SpecialRequest, name: ResourceName = info): ServedKind {
  const resource = kinds.resource(name);
  if (resource === null) throw new Error(`there is no resource ${name.resource}`);
  return kinds.served(resource);
}

/**
 * Reads the object that the path of the request names.
 * @throws ApiError (404)
 */
export async function readNamed(kind: ServedKind, { request: { info } }: SpecialRequest): Promise<ApiObject> {
  const stored = await kind.objects.get(storageKeyOf(kind, info.namespace, info.name));
  if (stored === null) throw notFound(kind.resource, info.name);
  return decodeFromStore(stored.bytes, stored.revision);
}

/**
 * The answer when a request has succeeded and there is no object to return. As in kube-apiserver, it has
 * neither a reason nor a message.
 */
export const created = {
  kind: 'Status',
  apiVersion: 'v1',
  metadata: {},
  status: 'Success',
  code: 201,
} as ApiObject;

/**
 * Decodes the body as an object of this kind.
 * @throws ApiError (400, 415)
 */
export function readObjectOf(
  { service: { registry }, request }: SpecialRequest,
  kind: GroupVersionKind,
): { readonly object: ApiObject; readonly warnings: readonly string[] } {
  const type = schemaOf(registry, kind);
  const encoding = readEncoding(request.contentType, true);
  const validation = readFieldValidation(request.query.get('fieldValidation') ?? '');
  const apiVersion = apiVersionOf(kind);
  const impliedKind = { kind: kind.kind, apiVersion };
  const bodyKind = { type, impliedKind, unknownFields: (object: unknown) => unknownFields(type, object) };
  const body = readBody(registry, bodyKind, request.body, encoding, validation);
  const { object } = body;
  if (object.kind === kind.kind && object.apiVersion === apiVersion) return body;
  const given = `${object.kind ?? 'nothing'} in version ${JSON.stringify(object.apiVersion ?? '')}`;
  throw new ApiError('BadRequest', `${given} cannot be handled as a ${kind.kind} of ${apiVersion}`);
}

/**
 * Reviews cannot be returned as tables. If the client accepts only tables, this refuses the request before
 * the review is evaluated.
 * @throws ApiError (406)
 */
export function refuseTable({ request }: SpecialRequest): void {
  formOf(request, { type: request, hasTable: false });
}

/** Answers with an object that is not stored, in the requested form. */
export function answerWith(
  { service: { registry }, request }: SpecialRequest,
  object: ApiObject,
  { code = 200, warnings = [] }: { readonly code?: number; readonly warnings?: readonly string[] } = {},
): ApiAnswer {
  const form = formOf(request);
  // There is no table and no metadata-only form of such an object: the client gets all of it as JSON instead.
  const plain =
    form.as === null ? form : { ...form, as: null, mediaType: 'application/json', encoding: 'json' as const };
  return { code, mediaType: plain.mediaType, warnings, pieces: writeAnswer(object, registry, plain) };
}
