/** Reads the names that the firmware gives the machine. */
import path from 'node:path';
import { readOrEmpty } from '../../base/files/optional-files.ts';
import { type Dmi, dmiFields } from './cloud.ts';

export function readDmi(directory: string): Dmi {
  // Not every firmware has every field.
  const read = (field: string): string => readOrEmpty(path.join(directory, field)).trim();
  return Object.fromEntries(dmiFields.map((field) => [field, read(field)]));
}
