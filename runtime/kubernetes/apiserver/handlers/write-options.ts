/**
 * Reads and checks the options in the query of a write. (k8s.io/apimachinery/pkg/apis/meta/v1/validation)
 * Pure.
 */

import { type FieldError, invalid } from '../../api/status.ts';
import { forbiddenField, invalidValue, required, tooLong } from '../kinds/field-errors.ts';
import { when } from '../kinds/meta/field-checks.ts';
import { readFlag } from '../request/flags.ts';
import type { WriteOptions } from './dependencies.ts';
import type { PatchKind } from './patch.ts';

const maxManagerLength = 128;

interface SentOptions {
  readonly force: boolean;
  readonly sent: Readonly<Record<string, string>>;
}

/**
 * @param optionsKind the name in error messages: `CreateOptions`, `UpdateOptions`, `PatchOptions`
 * @param patchKind null if the write is not a patch.
 * @throws ApiError (422)
 */
export function readWriteOptions(
  query: URLSearchParams,
  userAgent: string,
  optionsKind: string,
  patchKind: PatchKind | null,
): Omit<WriteOptions, 'user' | 'admission' | 'warn' | 'sent'> & SentOptions {
  const manager = query.get('fieldManager') ?? '';
  const force = query.get('force');
  const errors = [
    ...checkDryRun(query.getAll('dryRun')),
    ...checkManager(manager, patchKind === 'apply'),
    ...when(
      force !== null && patchKind !== null && patchKind !== 'apply',
      forbiddenField('force', 'may not be specified for non-apply patch'),
    ),
  ];
  if (errors.length > 0) throw invalid({ group: 'meta.k8s.io', kind: optionsKind }, '', errors);
  return {
    dryRun: query.getAll('dryRun').length > 0,
    sent: Object.fromEntries(
      ['fieldManager', 'fieldValidation'].flatMap((name) => {
        const value = query.get(name) ?? '';
        return value === '' ? [] : [[name, value]];
      }),
    ),
    fieldManager: manager === '' ? managerOfAgent(userAgent) : manager,
    force: readFlag(query, 'force'),
  };
}

/** Checks the values of `dryRun` for a write or a deletion. */
export function checkDryRun(values: readonly string[]): FieldError[] {
  return values
    .filter((value) => value !== 'All')
    .map((value) => ({
      reason: 'FieldValueNotSupported',
      field: 'dryRun',
      message: `Unsupported value: ${JSON.stringify(value)}: supported values: "All"`,
    }));
}

function checkManager(manager: string, isRequired: boolean): FieldError[] {
  const field = 'fieldManager';
  if (manager === '' && isRequired) return [required(field, 'is required for apply patch')];
  if (manager.length > maxManagerLength) return [tooLong(field, maxManagerLength)];
  return when(
    /\p{C}/u.test(manager),
    invalidValue(field, manager, 'should only contain printable characters'),
  );
}

/** The name of the program, for example `kubectl` for `kubectl/v1.36 …`. */
function managerOfAgent(userAgent: string): string {
  const name = (userAgent.split('/')[0] as string).replace(/\p{C}/gu, '').slice(0, maxManagerLength);
  return name === '' ? 'unknown' : name;
}
