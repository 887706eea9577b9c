/** Writes the `.gitignore` that keeps new keys from being committed. */
import { appendFileSync, statSync } from 'node:fs';
import path from 'node:path';
import { readText } from './private-files.ts';

/**
 * @param secret an existing file, or a folder whose whole content is secret. Throws like `appendFileSync`.
 */
export function keepOutOfGit(secret: string): void {
  const isFolder = statSync(secret).isDirectory();
  const file = path.join(isFolder ? secret : path.dirname(secret), '.gitignore');
  const line = isFolder ? '*' : `/${path.basename(secret).replace(/[\\*?[]/g, '\\$&')}`;
  const text = readText(file) ?? '';
  if (!text.split(/\r?\n/).includes(line))
    appendFileSync(file, `${/[^\n]$/.test(text) ? '\n' : ''}${line}\n`);
}
