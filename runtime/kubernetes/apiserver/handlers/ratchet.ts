/**
 * Lets an update keep an error that the stored object already has. So an object that was stored before a
 * check became stricter can still be changed, scaled and finalized. Pure.
 */
import type { FieldError } from '../../api/status.ts';

/** Each stored error excuses one equal error, so an update cannot repeat a wrong value. */
export function withoutStoredErrors(
  errors: readonly FieldError[],
  stored: readonly FieldError[],
): readonly FieldError[] {
  const excuses = new Map<string, number>();
  for (const key of stored.map(identityOf)) excuses.set(key, (excuses.get(key) ?? 0) + 1);
  return errors.filter((error) => {
    const key = identityOf(error);
    const left = excuses.get(key) ?? 0;
    excuses.set(key, left - 1);
    return left <= 0;
  });
}

/** The message has the value. The indexes are left out, so that the value may move in its list. */
function identityOf({ field, message }: FieldError): string {
  return `${field.replaceAll(/\[\d+\]/g, '')} ${message}`;
}
