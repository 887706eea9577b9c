/**
 * Checks the certificate in the status of a request. After the certificate has been issued, an update cannot
 * change it. (pkg/apis/certificates/validation/validation.go) Pure.
 */

import type { CertificateSigningRequest } from '../../../api/schemas/generated/types/api-certificates-v1.ts';
import type { FieldError } from '../../../api/status.ts';
import { forbiddenField, invalidValue } from '../field-errors.ts';
import { when } from '../meta/field-checks.ts';
import { checkCertificatePem } from './pem.ts';

const field = 'status.certificate';

export function checkCertificateUpdate(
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
