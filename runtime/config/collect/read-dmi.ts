/** Reads the names that the firmware gives the machine. */
import path from 'node:path';
import { readFileSync } from '../../base/host/files.ts';
import { type Dmi, dmiFields } from './cloud.ts';

export function readDmi(directory: string): Dmi {
  const read = (field: string): string => {
    try {
      return readFileSync(path.join(directory, field), 'utf8').trim();
    } catch {
      // Not every firmware has every field.
      return '';
    }
  };
  return Object.fromEntries(dmiFields.map((field) => [field, read(field)]));
}
