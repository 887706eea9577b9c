/**
 * Rules for special names. The rules that objects of all kinds use are in
 * `runtime/kubernetes/api/objects/name-rules.ts`. (k8s.io/apimachinery/pkg/util/validation) Pure.
 */

import { ownFinalizers } from '../../../api/objects/metadata-rules.ts';
import {
  dns1035Label,
  dnsLabel,
  dnsSubdomain,
  labelKey,
  type NameRule,
} from '../../../api/objects/name-rules.ts';
import type { FieldError } from '../../../api/status.ts';
import { checkName, checkPort } from './field-checks.ts';

/** Names of ports: `http`, `web-2`. */
export const portName: NameRule = (name) => [
  ...(name.length > 15 ? ['must be no more than 15 characters'] : []),
  ...(/^[-a-z0-9]+$/.test(name)
    ? []
    : ['must contain only alpha-numeric characters (a-z, 0-9), and hyphens (-)']),
  ...(/[a-z]/.test(name) ? [] : ['must contain at least one letter (a-z)']),
  ...(name.includes('--') ? ['must not contain consecutive hyphens'] : []),
  ...(name.startsWith('-') || name.endsWith('-') ? ['must not begin or end with a hyphen'] : []),
];

const keyWords =
  "a valid config key must consist of alphanumeric characters, '-', '_' or '.' (e.g. 'key.name',  or 'KEY_NAME',  or 'key-name', regex used for validation is '[-._a-zA-Z0-9]+')";

/** Keys of config maps and secrets. They become names of files. */
export const configKey: NameRule = (key) => [
  ...(key.length > 253 ? ['must be no more than 253 characters'] : []),
  ...(/^[-._a-zA-Z0-9]+$/.test(key) ? [] : [keyWords]),
  ...(key === '.' || key === '..'
    ? [`must not be '${key}'`]
    : key.startsWith('..')
      ? ["must not start with '..'"]
      : []),
];

/** Names of environment variables: all printable ASCII characters except `=`. */
export const variableName: NameRule = (name) => [
  ...(name === '' ? ['environment variable name must be non-empty'] : []),
  ...(/^[ -<>-~]*$/.test(name)
    ? []
    : ["a valid environment variable name must consist only of printable ASCII characters other than '='"]),
];

export const headerName: NameRule = (name) =>
  /^[-A-Za-z0-9]+$/.test(name)
    ? []
    : [
        "a valid HTTP header must consist of alphanumeric characters or '-' (e.g. 'X-Header-Name', regex used for validation is '[-A-Za-z0-9]+')",
      ];

/** Names of kinds: `Deployment`. */
export const kindName: NameRule = (name) => {
  const why = dns1035Label(name.toLowerCase());
  return why.length === 0 ? [] : [`may have mixed case, but should otherwise match: ${why.join(',')}`];
};

/** Names of volume drivers. They may have capital letters. */
export const driverName: NameRule = (name) => dnsSubdomain(name.toLowerCase());

/** Names of namespaces must be DNS labels. Names of service accounts may have dots. */
export const namespaceName: NameRule = dnsLabel;
export const serviceAccountName: NameRule = dnsSubdomain;
export const serviceNameRule: NameRule = dnsLabel;

/**
 * Finalizers in the spec of a namespace. `metadata-rules.ts` has the rule for those in the metadata of
 * objects.
 */
export const finalizerName: NameRule = (name) => [
  ...labelKey(name),
  ...(name.includes('/') || ownFinalizers.has(name)
    ? []
    : ['name is neither a standard finalizer name nor is it fully qualified']),
];

/**
 * Checks a port that is given by its number or its name. (pkg/apis/core/validation, ValidatePortNumOrName)

 */
export function checkPortOrName(port: number | string, field: string): readonly FieldError[] {
  return typeof port === 'string' ? checkName(portName, port, field) : checkPort(port, field);
}
