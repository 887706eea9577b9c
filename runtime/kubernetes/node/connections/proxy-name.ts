/**
 * Reads the name in the path of a proxy request: `NAME`, `NAME:PORT` or `SCHEME:NAME:PORT`.
 * (k8s.io/apimachinery/pkg/util/net/port_split.go) Pure.
 */
import type { Pod } from '../../api/schemas/generated/types/api-core-v1.ts';
import { ApiError } from '../../api/status.ts';

export interface ProxyName {
  readonly scheme: 'http' | 'https';
  readonly name: string;
  /** The port's number or name; '' if the request has none. */
  readonly port: string;
}

/**
 * @param kind the kind of object, such as `pod`, for the error message
 * @throws ApiError (400)
 */
export function readProxyName(kind: string, text: string): ProxyName {
  const parts = text.split(':');
  const [scheme = '', name = '', port = ''] = parts.length === 3 ? parts : ['', ...parts];
  const isValid = parts.length <= 3 && name !== '' && ['', 'http', 'https'].includes(scheme);
  if (isValid) return { scheme: scheme === 'https' ? 'https' : 'http', name, port };
  const forms = 'NAME, NAME:PORT, http:NAME:PORT or https:NAME:PORT';
  throw new ApiError('BadRequest', `invalid ${kind} request ${JSON.stringify(text)}: write it as ${forms}`);
}

/**
 * Returns the number of the requested port. The default is the first port that a container declares or, if
 * there is none, the standard port of the scheme.
 * @throws ApiError (400)
 */
export function portOfPod({ metadata, spec }: Pod, { scheme, port }: ProxyName): number {
  const declared = (spec?.containers ?? []).flatMap(({ ports = [] }) => ports);
  if (port === '') return declared[0]?.containerPort ?? (scheme === 'https' ? 443 : 80);
  const named = declared.find(({ name }) => name === port);
  return named?.containerPort ?? readPort(port, `pod ${metadata?.name} declares no port with this name`);
}

/**
 * @param otherwise text for the error message: it explains why `text` was not accepted as a port name
 * @throws ApiError (400)
 */
export function readPort(text: string, otherwise: string): number {
  const number = /^\d{1,5}$/.test(text) ? Number(text) : 0;
  if (number >= 1 && number <= 65_535) return number;
  throw new ApiError(
    'BadRequest',
    `port ${JSON.stringify(text)}: use a number from 1 to 65535, because ${otherwise}`,
  );
}
