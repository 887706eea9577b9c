/**
 * Certificate signing requests. The server writes the identity of the client into each request. A request is
 * approved through the subresource `approval`, and gets its certificate through `status`.
 * (pkg/apis/certificates, pkg/registry/certificates) Pure.
 */
import { dnsLabel, dnsSubdomain, pathSegment } from '../../../api/objects/name-rules.ts';
import type { ApiObject } from '../../../api/objects/object-bytes.ts';
import { objectAt } from '../../../api/objects/read-path.ts';
import type {
  CertificateSigningRequest,
  CertificateSigningRequestSpec,
} from '../../../api/schemas/generated/types/api-certificates-v1.ts';
import type { FieldError } from '../../../api/status.ts';
import type { UserInfo } from '../../../api/user.ts';
import type { Strategy } from '../../handlers/served-kind.ts';
import { forbiddenField, invalidValue, required, tooLong } from '../field-errors.ts';
import { kindStrategy } from '../kind.ts';
import { checkOneOf, checkUnique, inList, when } from '../meta/field-checks.ts';
import { checkCertificatePem, checkRequestPem } from './pem.ts';
import { checkConditions, checkConditionsUpdate } from './request-conditions.ts';

/**
 * The shortest lifetime that a client may request. The lifetime is counted from the moment of signing,
 * although certificates are backdated by 5 minutes.
 */
const minLifetimeSeconds = 600;
const legacySigner = 'kubernetes.io/legacy-unknown';
const usages = [
  'any',
  'cert sign',
  'client auth',
  'code signing',
  'content commitment',
  'crl sign',
  'data encipherment',
  'decipher only',
  'digital signature',
  'email protection',
  'encipher only',
  'ipsec end system',
  'ipsec tunnel',
  'ipsec user',
  'key agreement',
  'key encipherment',
  'microsoft sgc',
  'netscape sgc',
  'ocsp signing',
  's/mime',
  'server auth',
  'signing',
  'timestamping',
];

const field = 'status.certificate';

export const certificateSigningRequests: Strategy = {
  ...kindStrategy<CertificateSigningRequest>({
    name: pathSegment,
    hasStatus: true,
    resets: {
      '': ['spec', 'status'],
      status: ['spec', 'status.conditions'],
      approval: ['spec', 'status.certificate'],
    },
    // An update cannot change the spec, which says what is to be signed and who asked for it.
    prepareUpdate: (next, old) => ({ ...next, spec: old.spec }),
    checkCreate: ({ spec }) => checkSpec(spec ?? {}),
    checkStatusUpdate: (next, old) => [
      ...checkConditions(next, old),
      ...checkConditionsUpdate(next, old, { maySetApproval: false }),
      ...checkCertificateUpdate(next, old),
    ],
  }),
  stamp: (next, old, { user, now, subresource }) => {
    if (old === null) return withClientIdentity(next, user);
    return subresource === '' ? next : withConditionTimes(next, old, now);
  },
  parts: { approval: { takesMetadata: true, take: takeApproval, check: checkApproval } },
};

const maxDomainLength = 253;
const maxPathLength = 253 + 63 + 1;
const maxNameLength = maxDomainLength + maxPathLength + 1;

/** Writes the client's identity into a new request, and removes what the client wrote in these fields. */
function withClientIdentity(object: ApiObject, { name: username, uid, groups, extra }: UserInfo): ApiObject {
  const { username: _, uid: __, groups: ___, extra: ____, ...spec } = objectAt(object, 'spec');
  const more = Object.keys(extra).length > 0 ? { extra } : {};
  return { ...object, spec: { ...spec, username, uid, groups, ...more } };
}

/** Returns the old object with the conditions that the client has sent. */
function takeApproval(sent: ApiObject, old: ApiObject): ApiObject {
  const { conditions } = objectAt(sent, 'status');
  const { conditions: _, ...status } = objectAt(old, 'status');
  return { ...old, status: { ...status, ...(conditions === undefined ? {} : { conditions }) } };
}

function checkApproval(next: ApiObject, old: ApiObject): FieldError[] {
  const [after, before] = [asRequest(next), asRequest(old)];
  return [
    ...checkConditions(after, before),
    ...checkConditionsUpdate(after, before, { maySetApproval: true }),
  ];
}

/**
 * Adds missing times to the conditions. The transition time is copied from the old condition with the same
 * type and status. If there is no such condition, it is `now`.
 */
function withConditionTimes(next: ApiObject, old: ApiObject, now: string): ApiObject {
  const { status } = asRequest(next);
  if (!status?.conditions) return next;
  const key = (type: string, status: string): string => `${type}\0${status}`;
  const before = new Map(
    (asRequest(old).status?.conditions ?? []).map((one) => [
      key(one.type, one.status),
      one.lastTransitionTime,
    ]),
  );
  const conditions = status.conditions.map((condition) => {
    const since = before.get(key(condition.type, condition.status));
    const lastTransitionTime = condition.lastTransitionTime ?? since ?? now;
    return { ...condition, lastUpdateTime: condition.lastUpdateTime ?? now, lastTransitionTime };
  });
  return { ...next, status: { ...status, conditions } };
}

function asRequest(object: ApiObject): CertificateSigningRequest {
  return object as unknown as CertificateSigningRequest;
}

function checkSpec(spec: Partial<CertificateSigningRequestSpec>): FieldError[] {
  const { signerName = '', expirationSeconds } = spec;
  const [request, wanted] = [spec.request ?? '', spec.usages ?? []];
  const wrong = checkRequestPem(request);
  const short = 'may not specify a duration less than 600 seconds (10 minutes)';
  const legacy = 'the legacy signerName is not allowed via this API version';
  return [
    ...(wrong === null ? [] : [invalidValue('spec.request', request, wrong)]),
    ...when(wanted.length === 0, required('spec.usages')),
    ...inList(wanted, 'spec.usages', (usage, field) => checkOneOf(usage, field, usages)),
    ...checkUnique(wanted, 'spec.usages', (usage) => usage),
    ...(signerName === legacySigner
      ? [invalidValue('spec.signerName', signerName, legacy)]
      : checkSignerName(signerName, 'spec.signerName')),
    ...when(
      typeof expirationSeconds === 'number' && expirationSeconds < minLifetimeSeconds,
      invalidValue('spec.expirationSeconds', expirationSeconds, short),
    ),
  ];
}

/**
 * Checks the certificate in the status of a request. After the certificate has been issued, an update cannot
 * change it. (pkg/apis/certificates/validation/validation.go)
 */
function checkCertificateUpdate(
  next: CertificateSigningRequest,
  old: CertificateSigningRequest,
): FieldError[] {
  const { certificate = '' } = next.status ?? {};
  const { certificate: before = '' } = old.status ?? {};
  if (certificate === before) return [];
  const why = checkCertificatePem(before) === null ? checkCertificatePem(certificate) : null;
  return [
    ...(why === null ? [] : [invalidValue(field, '<certificate data>', why)]),
    ...when(before !== '', forbiddenField(field, 'updates may not modify existing certificate content')),
  ];
}

/** Checks the name of a signer: `example.com/signer-name`. (pkg/apis/core/validation, ValidateSignerName) */
function checkSignerName(name: string, field: string): FieldError[] {
  if (name === '') return [required(field)];
  const segments = name.split('/');
  if (segments.length !== 2) {
    const why = "must be a fully qualified domain and path of the form 'example.com/signer-name'";
    return [invalidValue(field, name, why)];
  }
  const [domain, path] = segments as [string, string];
  const labels = domain.split('.');
  const few = 'should be a domain with at least two segments separated by dots';
  return [
    ...when(domain.length > maxDomainLength, tooLong(field, maxDomainLength)),
    ...firstWrong(labels, dnsLabel, domain, field),
    ...when(labels.length < 2, invalidValue(field, domain, few)),
    ...firstWrong(path.split('.'), dnsSubdomain, path, field),
    ...when(name.length > maxNameLength, tooLong(field, maxNameLength)),
  ];
}

function firstWrong(
  labels: readonly string[],
  rule: typeof dnsLabel,
  whole: string,
  field: string,
): FieldError[] {
  const wrong = labels.find((label) => rule(label).length > 0);
  if (wrong === undefined) return [];
  return rule(wrong).map((why) =>
    invalidValue(field, whole, `validating label ${JSON.stringify(wrong)}: ${why}`),
  );
}
