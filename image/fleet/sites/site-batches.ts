/** `trivet factory batch --sites`: writes a batch of devices for each new site of a fleet. */

import { randomBytes } from 'node:crypto';
import type { SiteKey } from '../../../runtime/components/fleet/format/site-key.ts';
import { BuildError } from '../../base/build-error.ts';
import { machineFields } from '../../media/flash/machine-values.ts';
import type { PlannedDevice } from '../factory/plan-batch.ts';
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
  for (const site of sites) devicesOf(site, options.count);
  let done = 0;
  return addSites(sites, {
    directory: options.fleet,
    out: options.directory,
    signal: options.signal,
    writeDevices: (directory, key, site) => {
      options.onProgress(done++, sites.length);
      return writeSiteDevices({ ...options, directory, devices: devicesOf(site, options.count) }, key);
    },
  });
}

/** Writes the batch of one site, with a new enrolment secret. */
export function writeSiteDevices(
  options: Omit<BatchOptions, 'clusterName' | 'onProgress'>,
  { name, text }: SiteKey,
): Promise<unknown> {
  const { token: _token, voucher: _voucher, ...shared } = options.cluster;
  const expect = Math.min(options.devices.length, Number(shared.expect ?? 3));
  const cluster = { ...shared, name, secret: randomBytes(16).toString('hex'), expect, siteKey: text };
  return writeBatch({ ...options, clusterName: name, cluster, onProgress: () => {} });
}

/** @param count for a site whose row has no number of machines @throws BuildError */
export function devicesOf(
  {
    name,
    machines,
    hasWitness = false,
    network = {},
  }: Pick<NewSite, 'name' | 'machines' | 'hasWitness' | 'network'>,
  count: number,
): PlannedDevice[] {
  const length = machines ?? count;
  if (hasWitness && length < 3)
    throw new BuildError('factory', `${name} needs at least 3 machines, because its witness counts as one.`);
  const all = valuesOfMachines(network, length);
  if (all === null)
    throw new BuildError(
      'factory',
      `${name} has ${length} machines: list one address for each in the column "address", with spaces between them.`,
    );
  return all.map((values, index) => ({
    // A name can have 63 characters, with the number.
    name: `${name.slice(0, 57)}-${index + 1}`,
    serial: null,
    settings: machineFields({ ...values, witness: String(hasWitness && index === length - 1) }),
  }));
}
