/** Keeps the size of each main folder in a committed file, so that growth shows in a change's review. */
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { isTestCode, layerOf } from './imports.ts';
import { readSources, type SourceFile } from './sources.ts';

export const linesFile = 'image/dev/product-lines.txt';

/** Returns '' if the file is up to date. */
export function checkProductLines(checkout: string): string {
  const stored = readFileSync(path.join(checkout, linesFile), 'utf8');
  return stored === formatProductLines(readSources(checkout))
    ? ''
    : `${linesFile} is out of date: run node image/dev/references.ts, and commit it`;
}

/** The numbers are rounded to hundreds, so that small changes do not conflict in this file. */
export function formatProductLines(sources: readonly SourceFile[]): string {
  const product = sources.filter(
    (file) => !isTestCode(file.path) && !file.path.includes('/generated/types/'),
  );
  const folders = Map.groupBy(product, (file) => layerOf(file.path)?.folder ?? file.path);
  const rows = [...folders, ['all', product] as const].map(([name, files]) => {
    const lines = files.reduce((sum, { text }) => sum + text.split('\n').length - 1, 0);
    return `${String(100 * Math.round(lines / 100)).padStart(7)} ${name}\n`;
  });
  return `# Lines of TypeScript, without tests and tools. Written by: node image/dev/references.ts\n${rows.join('')}`;
}
