/** The folders of replicated volumes, below the pods' directory. */
import path from 'node:path';
import { readdirSync } from '../../../base/host/files.ts';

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
