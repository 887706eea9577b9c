/**
 * Admission for requests that create an object without storing it (reviews, bindings, evictions, tokens), and
 * for connections to containers and proxies. (k8s.io/apiserver/pkg/endpoints/handlers: create.go, rest.go
 * ConnectResource)
 */

import { apiVersionOf } from '../../api/api-version.ts';
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import type { ApiField } from '../../api/schemas/registry.ts';
import { ApiError } from '../../api/status.ts';
import type { Resource } from '../resources/resource.ts';
import type { AdmissionRequest } from './admission.ts';
import { placed } from './check-body.ts';
import { schemaOf } from './served-kind.ts';
import type { SpecialRequest } from './special.ts';
import { readWriteOptions } from './write-options.ts';

export interface Admitted {
  /** The object with the changes that policies have made. */
  readonly object: ApiObject;
  readonly dryRun: boolean;
  /**
   * Call this after the server's own checks.
   * @throws ApiError
   */
  readonly validate: () => Promise<void>;
  /** Warnings of the policies. `validate` can add more. */
  readonly warnings: readonly string[];
}

/**
 * Passes the object of a request to the policies that may change it.
 * @param name the name of the object, or '' if it has none. Default: the name in the path of the request
 * @throws ApiError
 */
export async function admitCreate(
  asked: SpecialRequest,
  object: ApiObject,
  name: string = asked.request.info.name,
): Promise<Admitted> {
  const { info, query, userAgent, admission } = asked.request;
  const { dryRun, sent } = readWriteOptions(query, userAgent, 'CreateOptions', null);
  const warnings = new Set<string>();
  const target = { namespace: info.namespace, name: null };
  const request: AdmissionRequest & { readonly object: ApiObject } = {
    operation: 'CREATE',
    resource: resourceOf(asked),
    subresource: info.subresource,
    namespace: info.namespace,
    name,
    object: placed(object, target),
    old: null,
    dryRun,
    options: sent,
    warn: (sentence) => void warnings.add(sentence),
  };
  const admitted = await admission.mutate(request);
  return {
    object: admitted,
    dryRun,
    validate: () => admission.validate({ ...request, object: admitted }),
    get warnings() {
      return [...warnings];
    },
  };
}

/**
 * Lets policies refuse a connection, based on the connection's options.
 * @throws ApiError
 */
export async function admitConnection(asked: SpecialRequest): Promise<void> {
  const { info, admission } = asked.request;
  await admission.validate({
    operation: 'CONNECT',
    resource: resourceOf(asked),
    subresource: info.subresource,
    namespace: info.namespace,
    name: info.name,
    object: optionsOf(asked),
    old: null,
    dryRun: false,
    options: {},
    warn: () => {},
  });
}

function resourceOf({ kinds, request: { info } }: SpecialRequest): Resource {
  const resource = kinds.resource(info);
  if (resource === null) throw new Error(`there is no resource ${info.resource}`);
  return resource;
}

/**
 * The options of a connection from its query, as an object such as `PodExecOptions`.
 * @throws ApiError (400)
 */
function optionsOf(asked: SpecialRequest): ApiObject {
  const { info, query } = asked.request;
  const { kind } = resourceOf(asked).subresources.find(({ name }) => name === info.subresource) ?? {};
  if (kind === undefined || kind === null) throw new Error(`${info.subresource} has no options`);
  const type = schemaOf(asked.service.registry, kind);
  const given = type.fields
    .filter(({ json }) => query.has(json))
    .map((field) => [field.json, readField(field, query.getAll(field.json))] as const);
  const hasPath = type.fields.some(({ json }) => json === 'path');
  const path = hasPath && info.rest !== '' ? { path: `/${info.rest}` } : {};
  const apiVersion = apiVersionOf(kind);
  return { kind: kind.kind, apiVersion, ...Object.fromEntries(given), ...path } as unknown as ApiObject;
}

/**
 * Reads a query parameter like kube-apiserver: only the first value counts, unless the field is a list.
 * (k8s.io/apimachinery/pkg/runtime/conversion.go)
 */
function readField({ json, shape, of }: ApiField, values: readonly string[]): unknown {
  const scalar = of.kind === 'scalar' ? of.scalar : 'string';
  if (shape === 'list') return values.map((value) => readScalar(json, scalar, value));
  return readScalar(json, scalar, values[0] ?? '');
}

function readScalar(name: string, scalar: string, value: string): unknown {
  if (scalar === 'string') return value;
  if (scalar === 'bool') return value.toLowerCase() !== 'false' && value !== '0';
  if (/^[+-]?\d+$/.test(value)) return Number(value);
  throw new ApiError(
    'BadRequest',
    `the parameter ${name} is ${JSON.stringify(value)}, which is not an integer`,
  );
}
