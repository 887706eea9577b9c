/** Serves the OpenAPI documents at `/openapi/v2` and `/openapi/v3`. (k8s.io/kube-openapi/pkg/handler3) */

import { createHash } from 'node:crypto';
import { gzipSync } from 'node:zlib';
import { oncePerObject } from '../../../base/once-per-object.ts';
import { stringifyJson } from '../../api/schemas/json-text.ts';
import { type OpenApiDocument, openApiV2, openApiV3, unpacked } from '../../api/schemas/openapi.ts';
import { encodeSwagger } from '../../api/schemas/openapi-protobuf.ts';
import type { JsonObject } from '../../api/schemas/protobuf/json-value.ts';
import { ApiError } from '../../api/status.ts';
import type { WholeSwagger } from '../aggregation/whole-swagger.ts';
import { withCustomResources } from '../custom-resources/openapi/version-two.ts';
import type { Headers, HttpAnswer, HttpRequest } from './exchange.ts';
import { jsonAnswer, takesGzip } from './plain-answers.ts';

const root = '/openapi/v3';

export interface OtherDocuments {
  /** The documents of custom resources. */
  readonly custom: () => readonly OpenApiDocument[];
  /** The names and URLs of documents that other servers provide. */
  readonly remote: () => readonly (readonly [name: string, url: string])[];
  /** Merges this server's v2 document with those of other servers. */
  readonly swagger: WholeSwagger | undefined;
}

/** @returns null if there is no OpenAPI document at the path */
export function serveOpenApi(
  request: HttpRequest,
  { custom, remote, swagger }: OtherDocuments,
): HttpAnswer | null {
  const { path } = request;
  if (path === '/openapi/v2') return versionTwo(request, custom(), swagger);
  if (path === root || path === `${root}/`)
    return jsonAnswer(200, { paths: listDocuments([...openApiV3(), ...custom()], remote()) });
  if (!path.startsWith(`${root}/`)) return null;
  const name = path.slice(root.length + 1);
  const document = [...openApiV3(), ...custom()].find((one) => one.name === name);
  if (document === undefined) return null;
  const { hash, gzip } = document;
  const asked = request.query.get('hash');
  if (asked !== null && asked !== hash) {
    return { code: 301, headers: { location: urlOf(name, hash) }, body: [] };
  }
  const etag = `"${hash}"`;
  const forGood = asked === null ? {} : { 'cache-control': 'public, immutable' };
  const headers = { etag, vary: 'Accept', ...forGood };
  if (request.headers['if-none-match'] === etag) return { code: 304, headers, body: [] };
  checkAccept(request.headers.accept);
  return packed(request, gzip(), { ...headers, 'content-type': 'application/json' });
}

function listDocuments(
  documents: readonly OpenApiDocument[],
  remote: readonly (readonly [name: string, url: string])[],
): object {
  const all = documents.map(({ name, hash }) => [name, { serverRelativeURL: urlOf(name, hash) }] as const);
  return Object.fromEntries([
    ...all,
    ...remote.map(([name, url]) => [name, { serverRelativeURL: url }] as const),
  ]);
}

function urlOf(name: string, hash: string): string {
  return `${root}/${name}?hash=${hash}`;
}

/** Old versions of kubectl request this form first. */
const protobufForm = 'application/com.github.proto-openapi.spec.v2.v1.0+protobuf';

function versionTwo(
  request: HttpRequest,
  custom: readonly OpenApiDocument[],
  swagger: WholeSwagger | undefined,
): HttpAnswer {
  const accept = request.headers.accept ?? '*/*';
  const isProtobuf = /application\/com\.github\.proto-openapi\.spec\.v2[@.]v1\.0\+protobuf/.test(accept);
  if (!isProtobuf) checkAccept(accept);
  const gzip = wholeVersionTwo(custom, swagger, isProtobuf ? 'pb' : 'json');
  const etag = `"${createHash('sha256').update(gzip).digest('hex').toUpperCase()}"`;
  const headers = { etag, vary: 'Accept', 'content-type': isProtobuf ? protobufForm : 'application/json' };
  if (request.headers['if-none-match'] === etag) return { code: 304, headers, body: [] };
  return packed(request, gzip, headers);
}

type Form = 'pb' | 'json';
const made = new Map<Form, { readonly of: string; readonly gzip: Uint8Array }>();

/** Returns the gzipped v2 document, with custom resources and the resources of other servers. */
function wholeVersionTwo(
  custom: readonly OpenApiDocument[],
  swagger: WholeSwagger | undefined,
  form: Form,
): Uint8Array {
  const of = custom.map(({ name, hash }) => `${name} ${hash}`).join(' ');
  const own = (): JsonObject => {
    const documents = custom.map(({ gzip }) => readJson(gzip()));
    return withCustomResources(readJson(openApiV2('json')), documents);
  };
  const merged = swagger?.(own, of) ?? null;
  if (merged !== null) return form === 'json' ? merged : mergedInProtobuf(merged);
  if (custom.length === 0) return openApiV2(form);
  const known = made.get(form);
  if (known?.of === of) return known.gzip;
  const gzip =
    form === 'json'
      ? gzipSync(stringifyJson(own()))
      : inProtobuf(
          custom.map(({ gzip }) => gzip()),
          (document) => withCustomResources({}, [document]),
        );
  made.set(form, { of, gzip });
  return gzip;
}

const mergedInProtobuf = oncePerObject((merged: Uint8Array) => inProtobuf([merged], (whole) => whole));
const encoded = new WeakMap<Uint8Array, Uint8Array>();

/**
 * Appends what each gzipped document adds to the bytes of the built-in one. This works because protobuf
 * decoders merge concatenated messages. So only changed documents are encoded again.
 */
function inProtobuf(
  documents: readonly Uint8Array[],
  toVersionTwo: (document: JsonObject) => JsonObject,
): Uint8Array {
  const own = readJson(openApiV2('json'));
  const parts = documents.map((document) => {
    const known = encoded.get(document);
    if (known !== undefined) return unpacked(known);
    const all = toVersionTwo(readJson(document));
    const added = (word: 'definitions' | 'paths'): JsonObject =>
      Object.fromEntries(
        Object.entries(all[word] as JsonObject).filter(([name]) => !(name in (own[word] as JsonObject))),
      );
    const bytes = encodeSwagger({ definitions: added('definitions'), paths: added('paths') });
    encoded.set(document, gzipSync(bytes));
    return bytes;
  });
  return gzipSync(Buffer.concat([unpacked(openApiV2('pb')), ...parts]));
}

function readJson(gzip: Uint8Array): JsonObject {
  return JSON.parse(unpacked(gzip).toString()) as JsonObject;
}

function packed({ headers }: HttpRequest, gzip: Uint8Array, own: Headers): HttpAnswer {
  if (!takesGzip(headers['accept-encoding'])) return { code: 200, headers: own, body: [unpacked(gzip)] };
  return { code: 200, headers: { ...own, 'content-encoding': 'gzip' }, body: [gzip] };
}

function checkAccept(accept: string | undefined): void {
  if (accept === undefined || accept === '' || /application\/(json|\*)|\*\/\*/.test(accept)) return;
  throw new ApiError('NotAcceptable', 'only the following media types are accepted: application/json');
}
