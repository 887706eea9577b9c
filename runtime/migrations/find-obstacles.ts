import { version } from '../base/version.ts';
import { readRoster } from '../cluster/members/roster.ts';
import { ownPrefix } from '../cluster/own-records.ts';
import type { Config } from '../config/schema.ts';
import { readStoppedState } from '../datastore/read-stopped.ts';
import { prefixEnd, type RangeQuery } from '../datastore/state-machine/model.ts';
import type { Store } from '../datastore/store.ts';
import { obstacles } from './list.ts';
import type { StoredSite } from './migration.ts';
import { siteTooOld } from './obstacles/site-too-old.ts';

type Read = (range: RangeQuery) => Promise<readonly { readonly value: Uint8Array }[]>;

/** Further findings are only counted, because the text travels in a Node's annotation. */
const maxFindings = 5;

/**
 * Returns full sentences on why the update must stop; '' if it may go on; null if the machine has no replica.
 * @param external the etcd with the objects, if the configuration names one
 */
export async function findObstaclesOnDisk(config: Config, external: Store | null): Promise<string | null> {
  using state = await readStoppedState(config.dataDirectory);
  if (state === null || readRoster(state.view).length === 0) return null;
  const own: Read = async (range) => state.view.items(range);
  return await findObstacles(siteOf(config, own, external === null ? own : readerOf(external)));
}

/** The same for a spare, which must ask the other members. Rejects without a quorum. */
export function findObstaclesInStore(config: Config, store: Store): Promise<string> {
  return findObstacles(siteOf(config, readerOf(store), readerOf(store)));
}

async function findObstacles(site: StoredSite): Promise<string> {
  // The other obstacles understand only the data of the previous version.
  const findings = [...(await siteTooOld(site))];
  if (findings.length === 0) for (const obstacle of obstacles) findings.push(...(await obstacle(site)));
  if (findings.length === 0) return '';
  const more = findings.length > maxFindings ? [`There are ${findings.length - maxFindings} more.`] : [];
  const opening = `Trivet ${version} cannot take over this site, and has not changed its data.`;
  return [opening, ...findings.slice(0, maxFindings), ...more].join(' ');
}

function readerOf(store: Store): Read {
  return async (range) => (await store.range(range)).items;
}

function siteOf(config: Config, own: Read, objects: Read): StoredSite {
  return {
    config,
    get: async (name) => {
      const read = name.startsWith(ownPrefix) ? own : objects;
      return (await read({ key: Buffer.from(name) }))[0]?.value ?? null;
    },
    objects: async (prefix) => {
      const key = Buffer.from(prefix);
      const items = await objects({ key, end: prefixEnd(key) });
      return items.map(({ value }) => JSON.parse(new TextDecoder().decode(value)));
    },
  };
}
