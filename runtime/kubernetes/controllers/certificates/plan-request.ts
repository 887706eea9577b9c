/**
 * Plans what happens to a CertificateSigningRequest for one of Kubernetes' own signers. A node's request is
 * approved if its sender has one of the permissions that `permissionsFor` returns. Approved requests are
 * signed, or refused if they do not fit their signer. Old requests are deleted. (pkg/controller/certificates:
 * approver, signer, cleaner; pkg/apis/certificates/helpers.go) Pure.
 */
import type { ObjectLike } from '../../api/objects/object-bytes.ts';
import { hasCondition } from '../../api/objects/object-state.ts';
import type {
  CertificateSigningRequest,
  CertificateSigningRequestCondition,
} from '../../api/schemas/generated/types/api-certificates-v1.ts';
import { resources } from '../../client/object-ref.ts';
import { removalOf, statusUpdate, type Write } from '../../client/writes.ts';
import type { RequestContents } from './signer.ts';

const prefix = 'kubernetes.io/';
const clientSigner = `${prefix}kube-apiserver-client`;
const kubeletClientSigner = `${prefix}kube-apiserver-client-kubelet`;
const servingSigner = `${prefix}kubelet-serving`;
const legacySigner = `${prefix}legacy-unknown`;
const signers: ReadonlySet<string> = new Set([
  clientSigner,
  kubeletClientSigner,
  servingSigner,
  legacySigner,
]);

/**
 * A permission that allows automatic approval: the sender must be allowed to create this subresource of a
 * CertificateSigningRequest.
 */
export interface Permission {
  readonly subresource: 'selfnodeclient' | 'nodeclient';
  readonly message: string;
}

export function isOpen(request: ObjectLike<CertificateSigningRequest>): boolean {
  return !isIssued(request) && !hasCondition(request, 'Approved') && !hasCondition(request, 'Denied');
}

/**
 * Returns the permissions for an automatic approval. The sender needs only one of them. If the result is
 * empty, the request is not approved automatically.
 */
export function permissionsFor(
  request: ObjectLike<CertificateSigningRequest>,
  contents: RequestContents,
): readonly Permission[] {
  const { spec } = request;
  const isNodes =
    spec?.signerName === kubeletClientSigner && whyNoNodeClient(contents, spec.usages ?? []) === '';
  if (!isOpen(request) || !isNodes) return [];
  const self: readonly Permission[] =
    spec?.username === contents.commonName
      ? [
          {
            subresource: 'selfnodeclient',
            message: 'Auto approving self kubelet client certificate after SubjectAccessReview.',
          },
        ]
      : [];
  const message = 'Auto approving kubelet client certificate after SubjectAccessReview.';
  return [...self, { subresource: 'nodeclient', message }];
}

export function approved(request: ObjectLike<CertificateSigningRequest>, { message }: Permission): Write {
  return withCondition(
    request,
    { type: 'Approved', status: 'True', reason: 'AutoApproved', message },
    'approval',
  );
}

/** Whether the request is approved, has no result yet, and names one of Kubernetes' own signers. */
export function isToSign(request: ObjectLike<CertificateSigningRequest>): boolean {
  const isReady = hasCondition(request, 'Approved') && !hasCondition(request, 'Denied');
  const isOurs = signers.has(request.spec?.signerName ?? '');
  return isOurs && isReady && !isIssued(request) && !hasCondition(request, 'Failed');
}

/**
 * Why the signer refuses the request; '' if it accepts the request.
 * @param contents null if the request is unreadable
 */
export function refusalOf(
  request: ObjectLike<CertificateSigningRequest>,
  contents: RequestContents | null,
): string {
  const { spec } = request;
  if (contents === null) return 'the request cannot be read, or is not signed by its own key';
  const usages = spec?.usages ?? [];
  switch (spec?.signerName) {
    case servingSigner:
      return whyNoServing(contents, usages);
    case kubeletClientSigner:
      return whyNoNodeClient(contents, usages);
    case clientSigner:
      return whyNoClient(usages);
    default:
      return '';
  }
}

/** @param now as `metav1.Time` */
export function refused(request: ObjectLike<CertificateSigningRequest>, message: string, now: string): Write {
  const condition = {
    type: 'Failed',
    status: 'True',
    reason: 'SignerValidationFailure',
    message,
    lastUpdateTime: now,
  };
  return withCondition(request, condition, 'status');
}

/** @param certificate in PEM */
export function issued(request: ObjectLike<CertificateSigningRequest>, certificate: string): Write {
  const status = { ...request.status, certificate: Buffer.from(certificate).toString('base64') };
  return statusUpdate(resources.certificateRequests, request, status);
}

const hourMilliseconds = 3_600_000;
const pendingMilliseconds = 24 * hourMilliseconds;

/** @param expiresMilliseconds when the issued certificate expires (Unix time); null if none was issued */
export function removals(
  request: ObjectLike<CertificateSigningRequest>,
  nowMilliseconds: number,
  expiresMilliseconds: number | null,
): readonly Write[] {
  const { status } = request;
  const conditions = status?.conditions ?? [];
  const isOlder = (time: string | null | undefined, milliseconds: number): boolean =>
    nowMilliseconds - Date.parse(time ?? '') > milliseconds;
  const isPast = conditions.some(
    ({ type, lastUpdateTime }) =>
      (type === 'Denied' || type === 'Failed' || (type === 'Approved' && isIssued(request))) &&
      isOlder(lastUpdateTime, hourMilliseconds),
  );
  const created = request.metadata.creationTimestamp ?? '';
  const isForgotten = conditions.length === 0 && isOlder(created, pendingMilliseconds);
  const isExpired =
    hasCondition(request, 'Approved') &&
    expiresMilliseconds !== null &&
    expiresMilliseconds < nowMilliseconds;
  return isPast || isForgotten || isExpired ? [removalOf(resources.certificateRequests, request)] : [];
}

function withCondition(
  request: ObjectLike<CertificateSigningRequest>,
  condition: CertificateSigningRequestCondition,
  subresource: 'approval' | 'status',
): Write {
  const conditions = [...(request.status?.conditions ?? []), condition];
  const object = { ...request, status: { ...request.status, conditions } };
  return { kind: 'update', of: resources.certificateRequests, object, subresource };
}

function isIssued(request: ObjectLike<CertificateSigningRequest>): boolean {
  return Boolean(request.status?.certificate);
}

function whyNoNodeClient(contents: RequestContents, usages: readonly string[]): string {
  const { dnsNames, emails, ipAddresses, uris } = contents;
  if (!isOfNodes(contents)) return 'subject organization is not system:nodes';
  if (dnsNames.length > 0) return 'DNS subjectAltNames are not allowed';
  if (emails.length > 0) return 'Email subjectAltNames are not allowed';
  if (ipAddresses.length > 0) return 'IP subjectAltNames are not allowed';
  if (uris.length > 0) return 'URI subjectAltNames are not allowed';
  if (!isNodeName(contents)) return 'subject common name does not begin with system:node:';
  return whyNotUsages(usages, 'client auth');
}

function whyNoServing(contents: RequestContents, usages: readonly string[]): string {
  const { dnsNames, emails, ipAddresses, uris } = contents;
  if (!isOfNodes(contents)) return 'subject organization is not system:nodes';
  if (dnsNames.length + ipAddresses.length === 0) return 'DNS or IP subjectAltName is required';
  if (emails.length > 0) return 'Email subjectAltNames are not allowed';
  if (uris.length > 0) return 'URI subjectAltNames are not allowed';
  const why = whyNotUsages(usages, 'server auth');
  if (why !== '') return why;
  return isNodeName(contents) ? '' : 'subject common name does not begin with system:node:';
}

/**
 * Returns why the requested key usages are not allowed; '' if they are. `key encipherment` is optional,
 * because it is only for RSA keys.
 */
function whyNotUsages(usages: readonly string[], purpose: string): string {
  const wanted = ['digital signature', 'key encipherment', purpose].sort((a, b) => (a < b ? -1 : 1));
  const given = new Set(usages);
  const isMatch =
    given.has('digital signature') && given.has(purpose) && usages.every((usage) => wanted.includes(usage));
  return isMatch ? '' : `usages did not match [${wanted.join(' ')}]`;
}

function whyNoClient(usages: readonly string[]): string {
  const wrong = usages.find(
    (usage) => !['digital signature', 'key encipherment', 'client auth'].includes(usage),
  );
  if (wrong !== undefined) return `invalid usage for client certificate: ${wrong}`;
  return usages.includes('client auth') ? '' : 'missing required usage for client certificate: client auth';
}

function isOfNodes({ organizations }: RequestContents): boolean {
  return organizations.length === 1 && organizations[0] === 'system:nodes';
}

function isNodeName({ commonName }: RequestContents): boolean {
  return commonName.startsWith('system:node:');
}
