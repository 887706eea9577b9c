/** Plans the machines that replace those of a site, with the settings of its network. Pure. */

import { networkSecret } from '../../../runtime/components/network/declaration.ts';
import { readSiteNetwork } from '../../../runtime/config/machine/site-network.ts';
import { objectAt, stringAt } from '../../../runtime/kubernetes/api/objects/read-path.ts';
import { BuildError } from '../../base/build-error.ts';
import type { PlannedDevice } from '../factory/plan-batch.ts';
import type { SiteEntry } from './fleet-directory.ts';
import type { ReplacedSite } from './keys/key-records.ts';
import { type Content, objectsOf } from './plan-configuration.ts';
import type { NewSite } from './read-sites.ts';
import { devicesOf } from './site-batches.ts';

export interface Predecessor {
  readonly site: SiteEntry;
  /** The machines in the last report; empty without one. */
  readonly machines: ReplacedSite['machines'];
  readonly published: Content | null;
}

/** @param row the site's row in the table of sites @throws BuildError */
export function planReplacement(
  { site, machines, published }: Predecessor,
  row: NewSite | null,
  count: number | undefined,
): PlannedDevice[] {
  if (site.hasOwnNetwork && row === null)
    throw new BuildError(
      'usage',
      `The batch of ${site.name} had network settings, which the new machines need too: name the table of sites with --sites FILE. Nothing was changed.`,
    );
  const length = count ?? row?.machines ?? Math.max(1, machines.length);
  // The witness comes last. The old names stay, because network.yaml and the restored pods may use them.
  const old =
    length === machines.length
      ? machines.toSorted(
          (a, b) =>
            Number(a.isWitness) - Number(b.isWitness) ||
            a.name.localeCompare(b.name, 'en', { numeric: true }),
        )
      : [];
  const hasWitness = row?.hasWitness || old.some(({ isWitness }) => isWitness);
  const secret =
    published &&
    objectsOf(published).find(
      ({ kind, metadata }) => kind === 'Secret' && metadata.name === networkSecret.name,
    );
  const text = stringAt(secret, 'stringData', networkSecret.key);
  const network = text === '' ? null : readSiteNetwork(text, networkSecret.key);
  return devicesOf({ ...row, name: site.name, machines: length, hasWitness }, length).map((device, index) => {
    const name = old[index]?.name ?? device.name!;
    const fields = {
      ...objectAt(device.settings, 'network'),
      ...network?.shared,
      ...network?.machines.get(name),
    };
    const settings = { ...device.settings, ...(Object.keys(fields).length > 0 && { network: fields }) };
    return { ...device, name, settings };
  });
}
