import { accessSync, constants } from 'node:fs';
import path from 'node:path';
import { orNull } from '../../../runtime/base/or-null.ts';

/** Whether a directory of the search path has this program. */
export function isInstalled(program: string, searchPath = process.env.PATH ?? ''): boolean {
  const mayRun = (file: string) => orNull(() => accessSync(file, constants.X_OK)) !== null;
  return searchPath.split(path.delimiter).some((directory) => mayRun(path.join(directory, program)));
}
