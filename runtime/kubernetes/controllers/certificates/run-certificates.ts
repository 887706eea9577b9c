/** Approves and signs requests for certificates, and deletes old ones. */
import { X509Certificate } from 'node:crypto';
import { timeOf } from '../../../base/clock.ts';
import { orNull } from '../../../base/or-null.ts';
import type { ObjectLike } from '../../api/objects/object-bytes.ts';
import type { SubjectAccessReview } from '../../api/schemas/generated/types/api-authorization-v1.ts';
import type { CertificateSigningRequest } from '../../api/schemas/generated/types/api-certificates-v1.ts';
import type { ApiClient } from '../../client/api-client.ts';
import type { ControllerContext } from '../../client/controller-context.ts';
import { runWriter } from '../../client/machinery/controller.ts';
import { defineResource, keyOf, resources } from '../../client/object-ref.ts';
import type { Write } from '../../client/writes.ts';
import {
  approved,
  isOpen,
  issued,
  isToSign,
  permissionsFor,
  refusalOf,
  refused,
  removals,
} from './plan-request.ts';
import { type CertificateSigner, type RequestContents, SigningRefused } from './signer.ts';

const accessReviews = defineResource<SubjectAccessReview>(
  'authorization.k8s.io',
  'v1',
  'subjectaccessreviews',
);
const maxValidSeconds = 365 * 24 * 3600;
const cleaningMilliseconds = 600_000;
/**
 * A request is approved if its sender has one of the permissions of `permissionsFor`. Otherwise the
 * permissions are checked again after this delay, because the sender may have been given a role in the
 * meantime.
 */
const askAgainMilliseconds = 5_000;

interface Decided {
  readonly writes: readonly Write[];
  /**
   * The sender has none of the permissions for an automatic approval. The permissions are checked again
   * later.
   */
  readonly isUnanswered: boolean;
}

const alternativeNames = '2.5.29.17';

export function runCertificates(context: ControllerContext, sign: CertificateSigner): void {
  const { clock, informers } = context;
  const client = context.clientOf('certificate-controller');
  const requests = informers.of(resources.certificateRequests);
  runWriter<Decided>(context, client, {
    name: 'certificates',
    sources: [requests],
    // Approving and signing need answers from others (access reviews, the signer). So the decision is made
    // here, not in `plan`.
    observe: async (key) => {
      const request = requests.lister.byKey(key);
      if (request === null) return decided([]);
      const old = removals(request, clock.wallNow(), expiryOf(request));
      if (old.length > 0) return decided(old);
      if (isOpen(request)) return await approve(client, request);
      return decided(isToSign(request) ? await signOrRefuse(request, sign, timeOf(clock.wallNow())) : []);
    },
    plan: ({ writes }) => writes,
    againAfter: ({ isUnanswered }) => (isUnanswered ? askAgainMilliseconds : null),
    regularly: { keys: () => requests.lister.all().map(keyOf), everyMilliseconds: cleaningMilliseconds },
  });
}

function decided(writes: readonly Write[]): Decided {
  return { writes, isUnanswered: false };
}

async function approve(client: ApiClient, request: ObjectLike<CertificateSigningRequest>): Promise<Decided> {
  const contents = await readRequest(requestOf(request));
  const permissions = contents === null ? [] : permissionsFor(request, contents);
  for (const permission of permissions) {
    if (await mayHave(client, request, permission.subresource))
      return decided([approved(request, permission)]);
  }
  return { writes: [], isUnanswered: permissions.length > 0 };
}

/** Whether the sender of the request is allowed to create this subresource. */
async function mayHave(
  client: ApiClient,
  request: ObjectLike<CertificateSigningRequest>,
  subresource: string,
): Promise<boolean> {
  const attributes = {
    group: 'certificates.k8s.io',
    resource: 'certificatesigningrequests',
    verb: 'create',
    subresource,
  };
  const review = await client.create(accessReviews, {
    kind: 'SubjectAccessReview',
    apiVersion: 'authorization.k8s.io/v1',
    metadata: {},
    spec: {
      user: request.spec?.username ?? '',
      uid: request.spec?.uid ?? '',
      groups: request.spec?.groups ?? [],
      extra: request.spec?.extra ?? {},
      resourceAttributes: attributes,
    },
  });
  return review.status?.allowed === true;
}

async function signOrRefuse(
  request: ObjectLike<CertificateSigningRequest>,
  sign: CertificateSigner,
  now: string,
): Promise<readonly Write[]> {
  const pem = requestOf(request);
  const why = refusalOf(request, await readRequest(pem));
  if (why !== '') return [refused(request, why, now)];
  const wished = request.spec?.expirationSeconds ?? 0;
  const order = {
    request: pem,
    usages: request.spec?.usages ?? [],
    validSeconds: wished === 0 ? maxValidSeconds : Math.min(wished, maxValidSeconds),
  };
  try {
    return [issued(request, await sign(order))];
  } catch (error) {
    if (error instanceof SigningRefused) return [refused(request, error.message, now)];
    throw error;
  }
}

function requestOf(request: ObjectLike<CertificateSigningRequest>): string {
  return Buffer.from(request.spec?.request ?? '', 'base64').toString();
}

/**
 * When the issued certificate expires (Unix time). Null if there is no certificate, or if it is unreadable.
 */
function expiryOf(request: ObjectLike<CertificateSigningRequest>): number | null {
  const pem = Buffer.from(request.status?.certificate ?? '', 'base64');
  return pem.length === 0 ? null : orNull(() => Date.parse(new X509Certificate(pem).validTo));
}

/**
 * Reads requests for certificates (PKCS#10). The X.509 library is loaded with the first request, because few
 * clusters get such requests.
 * @param pem untrusted input
 * @returns null if the request is unreadable, or if it is not signed with the key that it contains
 */
export async function readRequest(pem: string): Promise<RequestContents | null> {
  await import('reflect-metadata');
  const x509 = await import('@peculiar/x509');
  try {
    const request = new x509.Pkcs10CertificateRequest(pem);
    if (!(await request.verify())) return null;
    const extension = request.getExtension(alternativeNames);
    const names =
      extension === null ? [] : new x509.SubjectAlternativeNameExtension(extension.rawData).names.items;
    const named = (type: string): readonly string[] =>
      names.filter((name) => name.type === type).map(({ value }) => value);
    return {
      commonName: request.subjectName.getField('CN').at(-1) ?? '',
      organizations: request.subjectName.getField('O'),
      dnsNames: named('dns'),
      ipAddresses: named('ip'),
      emails: named('email'),
      uris: named('url'),
    };
  } catch {
    return null;
  }
}
