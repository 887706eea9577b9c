/**
 * Checks the name of a signer: `example.com/signer-name`. (pkg/apis/core/validation, ValidateSignerName)
 * Pure.
 */
import { dnsLabel, dnsSubdomain } from '../../../api/objects/name-rules.ts';
import type { FieldError } from '../../../api/status.ts';
import { invalidValue, required, tooLong } from '../field-errors.ts';
import { when } from '../meta/field-checks.ts';

const maxDomainLength = 253;
const maxPathLength = 253 + 63 + 1;
const maxNameLength = maxDomainLength + maxPathLength + 1;

export function checkSignerName(name: string, field: string): FieldError[] {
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
