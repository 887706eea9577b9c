/** The folders of replicated volumes, below the pods' directory. */
import { readdirSync } from 'node:fs';
import path from 'node:path';

/** Has a folder for each copy, or a link to that folder on a further disk. */
export const copiesFolder = 'replicas';
export const mountsFolder = 'replicated';

export function hasCopies(dataDirectory: string): boolean {
  try {
    return readdirSync(path.join(dataDirectory, 'pods', copiesFolder)).length > 0;
  } catch {
    return false;
  }
}
