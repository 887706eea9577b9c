/** Reads the bundles of batches, so that an installer can choose them by serial number. */
import { existsSync, readFileSync } from 'node:fs';
import path from 'node:path';
import type { ListedMachine } from '../../../runtime/machine/installer/medium.ts';
import { BuildError } from '../../base/build-error.ts';
import { names } from './batch-files.ts';
import { verifyBatch } from './verify-batch.ts';

export interface BatchMachine extends ListedMachine {
  readonly serial: string;
  readonly id: string;
  readonly name: string | null;
  /** The name of its cluster. */
  readonly site: string;
}

/** @throws BuildError */
export async function listMachines(batches: readonly string[]): Promise<readonly BatchMachine[]> {
  const machines = new Map<string, BatchMachine>();
  for (const directory of batches) {
    const { manifest, problems } = await verifyBatch(directory, null, () => {});
    if (problems.length > 0)
      throw new BuildError(
        'verification',
        `${directory}: ${problems[0]}. "trivet factory verify" lists all problems.`,
      );
    for (const { id, name, serial } of manifest.devices) {
      if (serial === null)
        throw new BuildError(
          'factory',
          `${directory}: the device ${id} has no serial number, so the installer cannot choose its bundle. Make the batch with --serials FILE.`,
        );
      if (machines.has(serial))
        throw new BuildError(
          'factory',
          `${directory}: an earlier batch also has the serial number ${serial}. Leave one of them out.`,
        );
      const files = [names.config, names.machine].flatMap((one) => {
        const file = path.join(directory, names.bundles, id, one);
        return existsSync(file) ? [[one, readFileSync(file, 'utf8')]] : [];
      });
      machines.set(serial, { serial, id, name, site: manifest.cluster, files: Object.fromEntries(files) });
    }
  }
  return [...machines.values()];
}
