/**
 * Writes the lists of an image's content beside the image: two bills of materials, and the origin of every
 * file.
 */
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { type BillInput, makeBill } from './components.ts';
import { formatCycloneDx } from './cyclonedx.ts';
import type { FileRecord } from './provenance.ts';
import { formatSpdx } from './spdx.ts';

export function billNames(fileName: string) {
  return {
    spdx: `${fileName}.spdx.json`,
    cyclonedx: `${fileName}.cdx.json`,
    files: `${fileName}.files.json`,
  };
}

export async function writeBills(
  directory: string,
  input: BillInput,
  records: readonly FileRecord[],
): Promise<void> {
  const bill = makeBill(input);
  const names = billNames(input.image.fileName);
  await writeFile(path.join(directory, names.spdx), formatSpdx(bill));
  await writeFile(path.join(directory, names.cyclonedx), formatCycloneDx(bill));
  // Write one record per line, so that text tools can search and compare the list.
  const lines = records.map((record) => JSON.stringify(record)).join(',\n');
  await writeFile(path.join(directory, names.files), `[\n${lines}\n]\n`);
}
