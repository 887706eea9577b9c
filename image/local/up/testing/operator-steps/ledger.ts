/** Knows which records the site owes its operator, and compares that with what `trivet volumes` offers. */

import { existsSync } from 'node:fs';
import path from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { askAgent } from '../../../../../runtime/admin/client.ts';
import { namesIn } from '../../../../../runtime/base/files/optional-files.ts';
import { stateOf } from '../../../../../runtime/components/volumes/disks/plan-entry.ts';
import { storedIdOf } from '../../../../../runtime/components/volumes/disks/stored-volumes.ts';
import type { ApiObject } from '../../../../../runtime/kubernetes/api/objects/object-bytes.ts';
import { annotationOf } from '../../../../../runtime/kubernetes/api/objects/object-state.ts';
import { listAt } from '../../../../../runtime/kubernetes/api/objects/read-path.ts';
import {
  dataAnnotation,
  nodeOfVolume,
} from '../../../../../runtime/kubernetes/controllers/volumes/local-state.ts';
import { factsOf, readLabel } from '../../../../../runtime/kubernetes/node/volumes/volume-labels.ts';
import { until } from '../../../../../runtime/testing/until.ts';
import { socketOf } from '../local-nodes.ts';
import { type Site, ssdOf, statusOf } from './site.ts';

/** A line of `trivet volumes`, with the records in its files. */
export interface Holding {
  readonly kind: 'claim' | 'volume' | 'found' | 'trash';
  /** The claim, or the word for `bring-back` and `erase`. */
  readonly id: string;
  readonly node: string;
  readonly records: readonly string[];
}

export class Ledger {
  /** The records that each claim must have, and no others. */
  readonly claims = new Map<string, readonly string[]>();
  /** The records that nobody has erased. */
  readonly owed = new Set<string>();
  /** The records whose volume was deleted under the policy `Delete`. Only they may be in the trash. */
  readonly deleted = new Set<string>();

  /** Throws if the holdings lack something. */
  check(holdings: readonly Holding[]): void {
    for (const [claim, records] of this.claims) {
      const found = holdings.find(({ kind, id }) => kind === 'claim' && id === claim)?.records ?? [];
      requireSame(claim, found, records);
    }
    for (const record of this.owed) {
      const places = holdings.filter(({ records }) => records.includes(record));
      if (places.length === 0) throw new Error(`Broken promise: ${record} cannot be had back.`);
      if (!this.deleted.has(record) && places.every(({ kind }) => kind === 'trash'))
        throw new Error(`Broken promise: ${record} is in the trash, but nobody has deleted it.`);
    }
  }

  /** An operator has erased or overwritten these records. A claim may still have a restored copy. */
  forgive(records: readonly string[]): void {
    const live = [...this.claims.values()].flat();
    for (const record of records) if (!live.includes(record)) this.owed.delete(record);
  }

  fill(claim: string, records: readonly string[]): void {
    this.claims.set(claim, records);
    for (const record of records) {
      this.owed.add(record);
      this.deleted.delete(record);
    }
  }
}

export function requireSame(claim: string, found: readonly string[], wanted: readonly string[]): void {
  if (found.toSorted().join() !== wanted.toSorted().join())
    throw new Error(`Broken promise: ${claim} has [${found}] instead of [${wanted}].`);
}

/** Leaves out files that the command does not list, and claims that no pod could use. */
export async function readHoldings(site: Site): Promise<readonly Holding[]> {
  const { nodes } = site;
  const isLeaving = (one: ApiObject) =>
    stateOf(one) === 'released' && factsOf(one).reclaimPolicy === 'Delete';
  if ((await readVolumes(site)).some(isLeaving)) throw new Error('a volume is on its way to the trash');
  const socket = socketOf(nodes[0]!);
  const { volumes } = await askAgent(socket, 'volumes.list');
  const { stored, warnings } = await askAgent(socket, 'volumes.stored');
  if (warnings.length > 0) throw new Error(warnings.join(' '));
  const holdings: Holding[] = [];
  for (const machine of nodes) {
    const node = (await statusOf(machine)).self.name;
    const below = (folder: string, rest = '') =>
      namesIn(path.join(ssdOf(machine), folder)).map((name) => path.join(ssdOf(machine), folder, name, rest));
    for (const directory of [...below('claims'), ...below('trash', 'data')].filter(existsSync)) {
      const records = namesIn(directory).filter((name) => name.startsWith('record-'));
      const inside = path.join('/var', path.relative(machine.disk, directory));
      const item = stored.find(({ id }) => id === storedIdOf(node, inside));
      const view = volumes.find((one) => one.volume === path.basename(directory) && one.node === node);
      if (item) holdings.push({ kind: item.trash ? 'trash' : 'found', id: item.id, node, records });
      else if (view?.namespace === '' && view.state.text !== 'Lost')
        holdings.push({ kind: 'volume', id: view.volume, node, records });
      else if (view?.state.text === 'Bound')
        holdings.push({ kind: 'claim', id: `${view.namespace}/${view.name}`, node, records });
    }
  }
  // IDs and names differ from run to run, so a seed chooses by the records.
  return holdings.toSorted((a, b) => a.records.join().localeCompare(b.records.join()));
}

/** A disk learns of a change within seconds. An operator needs longer than that to take it out. */
export function untilLabelled(site: Site): Promise<unknown> {
  const isLabelled = (volume: ApiObject): boolean => {
    const { name, claim } = factsOf(volume);
    const directory = site.nodes.map((node) => path.join(ssdOf(node), 'claims', name)).find(existsSync);
    if (directory === undefined) return true;
    const label = readLabel(directory);
    const found = [label?.volume.claim, label?.state, label?.node, annotationOf(volume, dataAnnotation)];
    return isDeepStrictEqual(found, [claim, stateOf(volume), nodeOfVolume(volume), 'present']);
  };
  return until('the disks know their volumes', async () => (await readVolumes(site)).every(isLabelled));
}

async function readVolumes({ api }: Site): Promise<readonly ApiObject[]> {
  return listAt(await api('GET', '/api/v1/persistentvolumes'), 'items') as ApiObject[];
}
