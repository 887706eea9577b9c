/** Reads the annotations of ingress-nginx that restrict access. Throws `RouteError`. Pure. */
import {
  type AccessFilter,
  type ClientCheck,
  type ExternalAuthFilter,
  type PasswordFilter,
  urlVariables,
} from './access.ts';
import { itemsOf, type Read, readBoolean, readRanges } from './annotation-values.ts';
import { findAuthorities, findUsers } from './auth-secrets.ts';
import type { Objects } from './objects.ts';
import { matching, readChoice, readName, readRegex, readText, refuse } from './values.ts';

export interface AccessReading {
  readonly read: Read;
  readonly namespace: string;
  readonly objects: Objects;
}

const readUrl = matching(/^((https?|\$\w*scheme):\/)?\/[!-~]*$/, 'a URL');

export function readAccess(reading: AccessReading): Record<'addresses' | 'logins', readonly AccessFilter[]> {
  const { read } = reading;
  const whitelisted = read('whitelist-source-range', (field, text) => () => readRanges(field, text));
  const allowed = read('allowlist-source-range', readRanges) ?? whitelisted?.();
  const denied = read('denylist-source-range', readRanges);
  const logins = [externalFilter(read), passwordFilter(reading)].filter((one) => one !== undefined);
  // With two logins, the annotation is reported as ignored, and visitors must pass all checks.
  const isAny =
    logins.length === 1 &&
    read('satisfy', (field, text) => readChoice(field, text, ['any', 'all'])) === 'any';
  return {
    addresses: [
      ...(allowed && !isAny ? [{ kind: 'allow', ranges: allowed } as const] : []),
      ...(denied ? [{ kind: 'deny', ranges: denied } as const] : []),
    ],
    logins: logins.map((login) => (isAny && allowed ? { ...login, exempt: allowed } : login)),
  };
}

function passwordFilter({ read, namespace, objects }: AccessReading): PasswordFilter | undefined {
  const type = read('auth-type', (field, text) => readChoice(field, text, ['basic']));
  const key = read('auth-secret', secretIn(namespace));
  if (type === undefined && key === undefined) return undefined;
  if (key === undefined) refuse('the annotation auth-secret', key, 'the name of a Secret');
  const form = read('auth-secret-type', (field, text) => readChoice(field, text, ['auth-file', 'auth-map']));
  return {
    kind: 'password',
    realm: read('auth-realm', readText) ?? 'Authentication required',
    users: findUsers(objects, key, form === 'auth-map'),
    exempt: [],
  };
}

function externalFilter(read: Read): ExternalAuthFilter | undefined {
  const url = read('auth-url', readAuthUrl);
  if (url === undefined) return undefined;
  const parameter = read('auth-signin-redirect-param', readName) ?? 'rd';
  const signIn = read('auth-signin', readTemplate);
  const back = `${parameter}=$scheme://$http_host$escaped_request_uri`;
  const hasWayBack = signIn?.split(/[?&]/).some((part) => part.startsWith(`${parameter}=`));
  return {
    kind: 'externalAuth',
    ...url,
    method: read('auth-method', (field, text) => readChoice(field, text, ['GET', 'HEAD'])) ?? 'GET',
    signIn: !signIn || hasWayBack ? signIn : `${signIn}${signIn.includes('?') ? '&' : '?'}${back}`,
    headers: read('auth-response-headers', readHeaderNames) ?? [],
    exempt: [],
  };
}

function readAuthUrl(field: string, text: string): Pick<ExternalAuthFilter, 'isTls' | 'authority' | 'path'> {
  const [, scheme, authority = '', path = '/', query = ''] =
    /^([$\w]+):\/\/((?:\$\w*host|[\w.-]+)(?::\d+)?)(\/[^?#$]*)?(\?[^#]*)?$/.exec(readTemplate(field, text)) ??
    refuse(field, text, 'a URL such as http://SERVICE.NAMESPACE.svc/auth, without variables in its path');
  return { isTls: scheme === 'https', authority: authority.toLowerCase(), path: path + query };
}

function readTemplate(field: string, text: string): string {
  for (const [, name] of readUrl(field, text).matchAll(/\$(\w*)/g))
    readChoice(`a variable in ${field}`, name, urlVariables);
  return text;
}

function readHeaderNames(field: string, text: string): readonly string[] {
  const names = itemsOf(readText(field, text.replace(/\s/g, '')).toLowerCase());
  // These headers say where a message ends. A wrong one would mix up the requests of different visitors.
  const framing = names.find((name) =>
    /^(content.length|transfer.encoding|connection|upgrade|host)$/.test(name),
  );
  if (framing) refuse(`a name in ${field}`, framing, 'another header');
  return names.map((name) => readName(`a name in ${field}`, name));
}

export function readClientCheck({ read, namespace, objects }: AccessReading): ClientCheck | undefined {
  const key = read('auth-tls-secret', secretIn(namespace));
  if (key === undefined) return undefined;
  const mode = read('auth-tls-verify-client', (field, text) =>
    readChoice(field, text, ['on', 'optional', 'off']),
  );
  if (mode === 'off') return undefined;
  return {
    ...findAuthorities(objects, key),
    isOptional: mode === 'optional',
    subject: read('auth-tls-match-cn', readRegex),
    errorPage: read('auth-tls-error-page', readUrl),
    isPassedOn: read('auth-tls-pass-certificate-to-upstream', readBoolean) ?? false,
  };
}

/** The author of an Ingress must not be able to try passwords against another namespace's Secret. */
function secretIn(namespace: string) {
  return (field: string, text: string): string => {
    const [, named = namespace, name] = /^(?:([\w-]+)\/)?([\w.-]{1,253})$/.exec(text) ?? [];
    return name && named === namespace
      ? `${namespace}/${name}`
      : refuse(field, text, `a Secret in the namespace ${namespace}`);
  };
}
