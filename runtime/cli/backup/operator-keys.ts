/** Finds the operators' private keys on this computer, with which a backup may open. */

import { existsSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { operatorDirectories, operatorKeyFile } from '../../cluster/operator/key-directories.ts';
import { listRunning } from '../clusters/running-clusters.ts';
import type { Input } from '../words/command.ts';

export function findOperatorKeys(input: Input): readonly string[] {
  const folders = [
    input.text('keys') ?? process.env.TRIVET_KEYS ?? [],
    operatorDirectories(),
    listRunning().map(({ keys }) => keys),
  ];
  return [...new Set(folders.flat())]
    .filter((folder) => existsSync(path.join(folder, operatorKeyFile)))
    .map((folder) => readFileSync(path.join(folder, operatorKeyFile), 'utf8'));
}
