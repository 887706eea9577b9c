/**
 * Secrets. Their type decides which keys they must have. (pkg/registry/core/secret, pkg/apis/core/validation)
 * Pure.
 */

import type { ApiObject } from '../../../api/objects/object-bytes.ts';
import type { Secret } from '../../../api/schemas/generated/types/api-core-v1.ts';
import type { FieldError } from '../../../api/status.ts';
import { invalidValue, required, tooLong } from '../field-errors.ts';
import { kindStrategy } from '../kind.ts';
import { checkName, when } from '../meta/field-checks.ts';
import { configKey } from '../meta/names.ts';
import { checkFixedData, sizeOfBase64 } from './fixed-data.ts';

const maxDataBytes = 1024 * 1024;
const accountAnnotation = 'kubernetes.io/service-account.name';

export const secrets = kindStrategy<ApiObject>({
  setDefaults,
  check,
  checkUpdate: (next, old) => [
    ...when(next.type !== old.type, invalidValue('type', next.type ?? '', 'field is immutable')),
    ...checkFixedData(next, old, ['data']),
  ],
  warn: (object) => warnOfPair(object as unknown as Secret),
});

/**
 * Moves `stringData` into `data`, where it overrides existing keys. `stringData` can only be written, not
 * read.
 */
function setDefaults(object: ApiObject): ApiObject {
  const { stringData, ...secret } = object as unknown as Secret;
  const written = Object.entries(stringData ?? {}).map(([key, text]) => [
    key,
    Buffer.from(text).toString('base64'),
  ]);
  const data =
    written.length === 0 ? secret.data : { ...secret.data, ...(Object.fromEntries(written) as object) };
  return {
    ...secret,
    ...(data === undefined ? {} : { data }),
    type: secret.type || 'Opaque',
  } as unknown as ApiObject;
}

function check(object: ApiObject): readonly FieldError[] {
  const secret = object as unknown as Secret;
  const data = secret.data ?? {};
  const size = Object.values(data).reduce((sum, text) => sum + sizeOfBase64(text), 0);
  return [
    ...Object.keys(data).flatMap((key) => checkName(configKey, key, `data[${key}]`)),
    ...when(size > maxDataBytes, tooLong('data', maxDataBytes)),
    ...checkByType(secret, data),
  ];
}

function checkByType({ type, metadata }: Secret, data: NonNullable<Secret['data']>): readonly FieldError[] {
  const missing = (...keys: readonly string[]): readonly FieldError[] =>
    keys.filter((key) => !Object.hasOwn(data, key)).map((key) => required(`data[${key}]`));
  switch (type) {
    case 'kubernetes.io/service-account-token': {
      const name = metadata?.annotations?.[accountAnnotation] ?? '';
      return when(name === '', required(`metadata.annotations[${accountAnnotation}]`));
    }
    case 'kubernetes.io/dockercfg':
      return [...missing('.dockercfg'), ...checkJson(data, '.dockercfg')];
    case 'kubernetes.io/dockerconfigjson':
      return [...missing('.dockerconfigjson'), ...checkJson(data, '.dockerconfigjson')];
    case 'kubernetes.io/basic-auth': {
      const errors = missing('username', 'password');
      return errors.length === 2 ? errors : [];
    }
    case 'kubernetes.io/ssh-auth':
      return when((data['ssh-privatekey'] ?? '') === '', required('data[ssh-privatekey]'));
    case 'kubernetes.io/tls':
      return missing('tls.crt', 'tls.key');
    default:
      return [];
  }
}

function checkJson(data: NonNullable<Secret['data']>, key: string): readonly FieldError[] {
  if (!Object.hasOwn(data, key)) return [];
  const why = whyNoJsonObject(textOf(data, key));
  return when(why !== '', invalidValue(`data[${key}]`, '<secret contents redacted>', why));
}

function textOf(data: NonNullable<Secret['data']>, key: string): string {
  return Buffer.from((Object.hasOwn(data, key) ? data[key] : null) ?? '', 'base64').toString();
}

/** Returns an error message like Go's if the text is not a JSON object or `null`, else ''. */
function whyNoJsonObject(text: string): string {
  try {
    const value: unknown = JSON.parse(text);
    if (value === null || (typeof value === 'object' && !Array.isArray(value))) return '';
    const kind = Array.isArray(value) ? 'array' : typeof value === 'boolean' ? 'bool' : typeof value;
    return `json: cannot unmarshal ${kind} into Go value of type map[string]interface {}`;
  } catch (error) {
    return describeJsonFault(text, (error as Error).message);
  }
}

/** Maps the beginning of V8's error message to Go's wording for the position of the error. */
const faultContexts: readonly (readonly [begin: RegExp, place: string])[] = [
  [/^Unexpected token/, 'looking for beginning of value'],
  [/^Expected (property|double-quoted)/, 'looking for beginning of object key string'],
  [/^Expected ':'/, 'after object key'],
  [/^Expected ',' or '}'/, 'after object key:value pair'],
  [/^Expected ',' or '\]'/, 'after array element'],
  [/^Unexpected non-whitespace/, 'after top-level value'],
  [/^Bad/, 'in string literal'],
];

/**
 * Returns Go's message for text that is not JSON. V8's message may quote the secret, so it is not passed on.
 * Only the wrong character is shown, as in Go.
 */
function describeJsonFault(text: string, message: string): string {
  const position = / at position (\d+)( \(.*\))?$/.exec(message)?.[1];
  const wrong =
    position === undefined ? /^Unexpected token '(.)'/su.exec(message)?.[1] : text[Number(position)];
  if (wrong === undefined) return 'unexpected end of JSON input';
  const place = faultContexts.find(([begin]) => begin.test(message))?.[1] ?? 'in numeric literal';
  return `invalid character '${wrong}' ${place}`;
}

/**
 * Warns if the certificate or the key of a TLS secret is not in PEM format. Does not check that the key
 * belongs to the certificate.
 */
function warnOfPair({ type, data = {} }: Secret): readonly string[] {
  if (type !== 'kubernetes.io/tls') return [];
  const [certificate, key] = ['tls.crt', 'tls.key'].map((name) => textOf(data, name)) as [string, string];
  if (!isPem(certificate)) return ['tls: failed to find any PEM data in certificate input'];
  return isPem(key) ? [] : ['tls: failed to find any PEM data in key input'];
}

function isPem(text: string): boolean {
  return text.includes('-----BEGIN ') && text.includes('-----END ');
}
