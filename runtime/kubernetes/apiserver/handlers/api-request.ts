/** Defines the requests that handlers get, and functions that read their parameters. */

import type { Registry } from '../../api/schemas/registry.ts';
import { ApiError } from '../../api/status.ts';
import type { UserInfo } from '../../api/user.ts';
import { type AnswerForm, chooseForm } from '../request/accept.ts';
import { wantsPretty } from '../request/pretty.ts';
import type { ResourceRequest } from '../request/request-info.ts';
import { includedObjects } from '../tables/table.ts';
import type { Admission } from './admission.ts';
import type { AnswerOptions } from './answer.ts';
import type { WriteDependencies } from './dependencies.ts';

export interface ApiRequest {
  readonly info: ResourceRequest;
  readonly query: URLSearchParams;
  readonly accept: string | undefined;
  readonly contentType: string | undefined;
  readonly userAgent: string;
  readonly body: Uint8Array;
  readonly user: UserInfo;
  readonly admission: Admission;
  /**
   * A PUT or an apply calls this before it creates its object, because that needs the verb `create` too.
   * @throws ApiError (403)
   */
  readonly authorizeCreate: () => Promise<void>;
}

export interface Service {
  readonly registry: Registry;
  readonly dependencies: WriteDependencies;
}

/** The properties of the answer that decide which forms are possible. */
interface Answered {
  /** Null if the kind has no protobuf. */
  readonly type: unknown;
  /** Default true. */
  readonly hasTable?: boolean;
}

/**
 * Chooses the form of the answer from the Accept header.
 * @throws ApiError (406)
 */
export function formOf({ accept, info, query, userAgent }: ApiRequest, kind?: Answered): AnswerForm {
  const isList = info.verb === 'list' || info.verb === 'deletecollection';
  const takesProtobuf = kind?.type !== null;
  const tables = kind?.hasTable === false ? [] : (['Table'] as const);
  const form = chooseForm(accept, {
    encodings: takesProtobuf ? ['json', 'yaml', 'protobuf'] : ['json', 'yaml'],
    transformations: [...tables, isList ? 'PartialObjectMetadataList' : 'PartialObjectMetadata'],
  });
  if (form !== null) return { ...form, pretty: form.pretty || wantsPretty(query, userAgent) };
  const protobuf = takesProtobuf ? ', application/vnd.kubernetes.protobuf' : '';
  const known = `application/json, application/yaml${protobuf}`;
  throw new ApiError('NotAcceptable', `only the following media types are accepted: ${known}`);
}

export function answerOptionsOf(service: Service, { query }: ApiRequest, form: AnswerForm): AnswerOptions {
  const includeObject = includedObjects.find((one) => one === query.get('includeObject')) ?? 'Metadata';
  return {
    registry: service.registry,
    form,
    includeObject,
    nowMilliseconds: () => Date.parse(service.dependencies.now()),
  };
}

/** The prefix of a list's objects in the store: the namespace and a slash, or '' for all namespaces. */
export function belowOf({ namespace, isBelowNamespace }: ResourceRequest): string {
  return isBelowNamespace ? `${namespace}/` : '';
}
