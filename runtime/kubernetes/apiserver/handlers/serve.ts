/** Serves resource requests with all verbs except watch. The request must already be authorized. */

import type { ApiObject } from '../../api/objects/object-bytes.ts';
import type { JsonObject } from '../../api/schemas/protobuf/json-value.ts';
import { ApiError, notFound, type Status } from '../../api/status.ts';
import type { AnswerForm } from '../request/accept.ts';
import type { ResourceRequest } from '../request/request-info.ts';
import { planList } from '../storage/list-plan.ts';
import type { StoredObject } from '../storage/object-store.ts';
import { answerList, answerObject, type Pieces } from './answer.ts';
import { type ApiRequest, answerOptionsOf, belowOf, formOf, type Service } from './api-request.ts';
import { checkBody } from './check-body.ts';
import { createObject } from './create.ts';
import { deleteListed, deleteObject } from './delete.ts';
import { readDeleteOptions } from './delete-options.ts';
import { patchKindOf, patchObject } from './patch.ts';
import { readBody, readEncoding, readFieldValidation, readText } from './read-body.ts';
import { listSelected, readSelection } from './select.ts';
import { type ServedKind, storageKeyOf } from './served-kind.ts';
import { updateObject } from './update.ts';
import { readWriteOptions } from './write-options.ts';

type Answer = Omit<ApiAnswer, 'warnings'>;

/** A request that collects warnings. */
interface Served extends ApiRequest {
  readonly warn: (sentence: string) => void;
}

export interface ApiAnswer {
  readonly code: number;
  readonly mediaType: string;
  readonly warnings: readonly string[];
  readonly pieces: Pieces;
}

/** @throws ApiError, which the caller sends as a Status */
export async function serve(service: Service, kind: ServedKind, request: ApiRequest): Promise<ApiAnswer> {
  const { info } = request;
  const isPart = info.subresource === 'status' || kind.strategy.parts?.[info.subresource] !== undefined;
  if (info.subresource !== '' && !isPart) {
    throw new ApiError('NotFound', 'the server could not find the requested resource');
  }
  const sentences = new Set<string>(kind.notice === null ? [] : [kind.notice]);
  const served = { ...request, warn: (sentence: string) => void sentences.add(sentence) };
  const answer = await serveVerb(service, kind, served);
  return { ...answer, warnings: firstWarnings([...sentences]) };
}

/** Clients refuse an answer whose headers are too long. Warnings above this size are only counted. */
const maxWarningCharacters = 12_000;

function firstWarnings(all: readonly string[]): readonly string[] {
  let characters = 0;
  const shown = all.filter(({ length }) => {
    characters += length + 'Warning: 299 - ""'.length;
    return characters <= maxWarningCharacters;
  });
  return shown.length === all.length
    ? all
    : [...shown, `${all.length - shown.length} more warnings are not shown`];
}

async function serveVerb(service: Service, kind: ServedKind, request: Served): Promise<Answer> {
  const { info } = request;
  switch (info.verb) {
    case 'get':
      return await get(service, kind, request);
    case 'list':
      return await list(service, kind, request);
    case 'create':
      return await create(service, kind, request);
    case 'update':
      return await update(service, kind, request);
    case 'patch':
      return await patch(service, kind, request);
    case 'delete':
      return await remove(service, kind, request);
    case 'deletecollection':
      return await removeAll(service, kind, request);
    default:
      throw methodNotAllowed(info);
  }
}

async function get(service: Service, kind: ServedKind, request: Served): Promise<Answer> {
  const { name, namespace } = request.info;
  const form = formOf(request, kind);
  const version = request.query.get('resourceVersion') ?? '';
  const stored = await kind.objects.get(storageKeyOf(kind, namespace, name), version);
  if (stored === null) throw notFound(kind.resource, name);
  return answered(service, kind, request, form, stored, 200);
}

async function list(service: Service, kind: ServedKind, request: Served): Promise<Answer> {
  const form = formOf(request, kind);
  const found = await findListed(kind, request);
  const pieces = answerList(kind, found, answerOptionsOf(service, request, form));
  return { code: 200, mediaType: form.mediaType, pieces };
}

/** Returns the objects that the `ListOptions` in the query select. */
function findListed(kind: ServedKind, { query, info }: Served): ReturnType<typeof listSelected> {
  const selection = readSelection(kind, { query, info });
  const word = (name: string): string => query.get(name) ?? '';
  const plan = planList({
    resourceVersion: word('resourceVersion'),
    resourceVersionMatch: word('resourceVersionMatch'),
    continue: word('continue'),
    limit: word('limit'),
  });
  return listSelected(kind, belowOf(info), plan, selection);
}

async function create(service: Service, kind: ServedKind, request: Served): Promise<Answer> {
  if (request.info.name !== '') throw methodNotAllowed(request.info);
  const form = formOf(request, kind);
  const options = readWriteOptions(request.query, request.userAgent, 'CreateOptions', null);
  const object = readObject(service, kind, request);
  const { namespace } = request.info;
  const stored = await createObject(
    kind,
    namespace,
    object,
    { ...callerOf(request), ...options },
    service.dependencies,
  );
  return answered(service, kind, request, form, stored, 201);
}

async function update(service: Service, kind: ServedKind, request: Served): Promise<Answer> {
  const form = formOf(request, kind);
  const options = readWriteOptions(request.query, request.userAgent, 'UpdateOptions', null);
  const object = readObject(service, kind, request);
  checkBody(kind, object, request.info);
  const change = (): JsonObject => object as JsonObject;
  const wanted = { ...callerOf(request), ...options, ...targetOf(request), change };
  try {
    const stored = await updateObject(kind, wanted, service.dependencies);
    return answered(service, kind, request, form, stored, 200);
  } catch (error) {
    const { namespace, subresource } = request.info;
    const creates = kind.strategy.createsOnUpdate === true && subresource === '';
    if (!creates || !(error instanceof ApiError) || error.reason !== 'NotFound') throw error;
    await request.authorizeCreate();
    const named = { ...wanted, nameInPath: wanted.name };
    // Only the name in the path was authorized, so `generateName` must not choose another.
    const created = { ...object, metadata: { ...object.metadata, name: wanted.name } };
    const stored = await createObject(kind, namespace, created, named, service.dependencies);
    return answered(service, kind, request, form, stored, 201);
  }
}

async function patch(service: Service, kind: ServedKind, request: Served): Promise<Answer> {
  const form = formOf(request, kind);
  const patchKind = patchKindOf(request.contentType ?? '', kind.type !== null);
  const options = readWriteOptions(request.query, request.userAgent, 'PatchOptions', patchKind);
  const { value, duplicates, repeated } = readText(request.body, patchKind === 'apply' ? 'yaml' : 'json');
  const validation = readFieldValidation(request.query.get('fieldValidation') ?? '');
  const what = {
    patch: value,
    patchKind,
    duplicates,
    repeated,
    validation,
    authorizeCreate: request.authorizeCreate,
  };
  const wanted = { ...callerOf(request), ...options, ...targetOf(request), ...what };
  const { stored, isNew } = await patchObject(kind, wanted, service.dependencies);
  return answered(service, kind, request, form, stored, isNew ? 201 : 200);
}

async function remove(service: Service, kind: ServedKind, request: Served): Promise<Answer> {
  const form = formOf(request, kind);
  const options = readDeleteOptions(service.registry, request);
  const { name, namespace } = request.info;
  const { isGone, object } = await deleteObject(
    kind,
    { ...callerOf(request), ...options, name, namespace },
    service.dependencies,
  );
  if (!isGone) return answered(service, kind, request, form, object, 200);
  const { group, resource } = kind.resource;
  const { metadata } = JSON.parse(Buffer.from(object.bytes).toString()) as { metadata: { uid: string } };
  const details = { name, ...(group === '' ? {} : { group }), kind: resource, uid: metadata.uid };
  const status: Status = { kind: 'Status', apiVersion: 'v1', metadata: {}, status: 'Success', details };
  return {
    code: 200,
    mediaType: 'application/json',
    pieces: [Buffer.from(`${JSON.stringify(status)}\n`)],
  };
}

/**
 * Deletes the selected objects one after the other. The answer lists them as they were before the deletion.
 */
async function removeAll(service: Service, kind: ServedKind, request: Served): Promise<Answer> {
  const form = formOf(request, kind);
  // Here, `resourceVersion` in the query belongs to the list. It is no precondition for each object.
  const query = new URLSearchParams([...request.query].filter(([name]) => name !== 'resourceVersion'));
  const options = readDeleteOptions(service.registry, { ...request, query });
  const found = await findListed(kind, request);
  await deleteListed(kind, found.items, { ...callerOf(request), ...options }, service.dependencies);
  const pieces = answerList(kind, found, answerOptionsOf(service, request, form));
  return { code: 200, mediaType: form.mediaType, pieces };
}

function answered(
  service: Service,
  kind: ServedKind,
  request: ApiRequest,
  form: AnswerForm,
  stored: StoredObject,
  code: number,
): Answer {
  const pieces = answerObject(kind, stored, answerOptionsOf(service, request, form));
  return { code, mediaType: form.mediaType, pieces };
}

function readObject(service: Service, kind: ServedKind, request: Served): ApiObject {
  const encoding = readEncoding(request.contentType, kind.type !== null);
  const validation = readFieldValidation(request.query.get('fieldValidation') ?? '');
  const { type, unknownFields, apiVersion } = kind;
  const impliedKind = type === null ? null : { kind: kind.resource.kind, apiVersion };
  const bodyKind = { type, unknownFields, impliedKind };
  const { object, warnings } = readBody(service.registry, bodyKind, request.body, encoding, validation);
  for (const sentence of warnings) request.warn(sentence);
  return object;
}

/** The parts of a request that every write needs. */
function callerOf({ user, admission, warn }: Served) {
  return { user, admission, warn };
}

function targetOf({ info: { namespace, name, subresource } }: ApiRequest) {
  return { namespace, name, subresource };
}

export function methodNotAllowed({ verb }: ResourceRequest): ApiError {
  return new ApiError(
    'MethodNotAllowed',
    `the server does not allow this method on the requested resource: ${verb}`,
  );
}
