/** `trivet factory batch --sites`: writes a batch of devices for each new site of a fleet. */

import { randomBytes } from 'node:crypto';
import { BuildError } from '../../base/build-error.ts';
import { machineFields } from '../../media/flash/machine-values.ts';
import { type BatchOptions, writeBatch } from '../factory/write-batch.ts';
import { addSites } from './add-sites.ts';
import type { NewSite } from './read-sites.ts';
import { valuesOfMachines } from './site-network-columns.ts';

export interface SiteBatchOptions extends Omit<BatchOptions, 'clusterName' | 'devices'> {
  /** The fleet's directory. */
  readonly fleet: string;
  /** The number of machines for sites whose row has none. */
  readonly count: number;
}

/** Each site gets its own name and secret in place of those in `options.cluster`. @throws BuildError */
export function writeSiteBatches(
  sites: readonly NewSite[],
  options: SiteBatchOptions,
): Promise<readonly string[]> {
  const { token: _token, voucher: _voucher, ...shared } = options.cluster;
  const small = sites.find(({ hasWitness, machines }) => hasWitness && (machines ?? options.count) < 3);
  if (small)
    throw new BuildError(
      'factory',
      `${small.name} needs at least 3 machines, because its witness counts as one.`,
    );
  const odd = sites.find(
    ({ network = {}, machines }) => !valuesOfMachines(network, machines ?? options.count),
  );
  if (odd)
    throw new BuildError(
      'factory',
      `${odd.name} has ${odd.machines ?? options.count} machines: list one address for each in the column "address", with spaces between them.`,
    );
  let done = 0;
  return addSites(sites, {
    directory: options.fleet,
    out: options.directory,
    signal: options.signal,
    writeDevices: (directory, key, { name, machines, hasWitness, network = {} }) => {
      const length = machines ?? options.count;
      const expect = Math.min(length, Number(shared.expect ?? 3));
      options.onProgress(done++, sites.length);
      return writeBatch({
        ...options,
        directory,
        clusterName: name,
        cluster: { ...shared, name, secret: randomBytes(16).toString('hex'), expect, siteKey: key.text },
        // A name can have 63 characters, with the number.
        devices: valuesOfMachines(network, length)!.map((values, index) => ({
          name: `${name.slice(0, 57)}-${index + 1}`,
          serial: null,
          settings: machineFields({
            ...values,
            witness: String(hasWitness === true && index === length - 1),
          }),
        })),
        onProgress: () => {},
      });
    },
  });
}
