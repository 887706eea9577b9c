/** The steps of an operator who works with claims. A step returns false if it has nothing to work on. */
import { objectAt, stringAt } from '../../../../../runtime/kubernetes/api/objects/read-path.ts';
import { pick, type Random } from '../../../../../runtime/raft/testing/seeded-random.ts';
import { until } from '../../../../../runtime/testing/until.ts';
import {
  claimOfSet,
  createClaim,
  createNamespace,
  deleteClaim,
  deletePods,
  partsOf,
  plainClaims,
  readInPod,
} from './claims.ts';
import { type Holding, type Ledger, requireSame } from './ledger.ts';
import { limitSeconds, type Site } from './site.ts';

export interface Run {
  readonly site: Site;
  readonly ledger: Ledger;
  readonly random: Random;
  /** As they were after the last step. */
  holdings: readonly Holding[];
  /** The StatefulSets in the manifests. */
  sets: readonly string[];
  /** The claims in the last backup. */
  saved: Ledger['claims'];
  written: number;
  hasAddon: boolean;
}

export type Steps = Readonly<Record<string, readonly [weight: number, take: (run: Run) => Promise<unknown>]>>;

export const volumeSteps: Steps = {
  write: [80, (run) => write(run, anyClaim(run))],
  deletePod: [15, (run) => deletePods(run.site, anyClaim(run))],
  deleteClaim: [22, (run) => release(run, 'Delete')],
  retainClaim: [8, (run) => release(run, 'Retain')],
  deleteRetained: [12, deleteRetained],
  deleteNamespace: [4, deleteNamespace],
  bringBack: [
    28,
    async (run) =>
      unclaimed(run).length > 0 && bringBack(run, pick(run.random, unclaimed(run)), anyClaim(run)),
  ],
  erase: [30, erase],
  emptyTrash: [6, emptyTrash],
  switchAddon: [8, switchAddon],
  backup: [4, backUp],
  restoreClaim: [5, restoreClaim],
};

const volumeFile = (name: string) => `/api/v1/persistentvolumes/${name}`;
const anyClaim = ({ random, sets }: Run) => pick(random, [...plainClaims, ...sets.map(claimOfSet)]);

export function unclaimed({ holdings }: Run): readonly Holding[] {
  return holdings.filter(({ kind }) => kind !== 'claim');
}

/** A claim that is new, or was deleted, must start empty. */
export async function write(run: Run, claim: string): Promise<void> {
  run.written += 1;
  const record = `record-${run.written}`;
  const wanted = [...(run.ledger.claims.get(claim) ?? []), record];
  if (plainClaims.includes(claim)) await createClaim(run.site, claim);
  requireSame(claim, await readInPod(run.site, claim, record), wanted);
  run.ledger.fill(claim, wanted);
}

/** Deletes a claim, and returns the path of its volume in the API. */
async function release(run: Run, policy: string): Promise<string | false> {
  if (run.ledger.claims.size === 0) return false;
  const claim = pick(run.random, [...run.ledger.claims.keys()]);
  const file = await giveUp(run, claim, policy);
  await deleteClaim(run.site, claim);
  if (policy === 'Delete') await untilGone(run, file);
  return file;
}

async function giveUp({ site: { api }, ledger }: Run, claim: string, policy: string): Promise<string> {
  const file = volumeFile(stringAt(await api('GET', partsOf(claim).file), 'spec', 'volumeName'));
  await until('the policy is set', async () => {
    const volume = await api('GET', file);
    return await api('PUT', file, {
      ...volume,
      spec: { ...objectAt(volume, 'spec'), persistentVolumeReclaimPolicy: policy },
    });
  });
  if (policy === 'Delete') for (const record of ledger.claims.get(claim) ?? []) ledger.deleted.add(record);
  ledger.claims.delete(claim);
  return file;
}

async function deleteRetained(run: Run): Promise<unknown> {
  const file = await release(run, 'Retain');
  return file && run.site.api('DELETE', file).then(() => untilGone(run, file));
}

async function deleteNamespace(run: Run): Promise<void> {
  const { home, namespace } = partsOf(pick(run.random, plainClaims));
  const claims = [...run.ledger.claims.keys()].filter((claim) => partsOf(claim).namespace === namespace);
  const files = await Promise.all(claims.map((claim) => giveUp(run, claim, 'Delete')));
  await run.site.api('DELETE', home);
  for (const file of [home, ...files]) await untilGone(run, file);
}

function untilGone({ site }: Run, file: string): Promise<unknown> {
  return until(`${file} is gone`, async () => (await site.api('GET', file)) === null, limitSeconds);
}

export async function bringBack(
  { site, ledger }: Run,
  { id, records }: Holding,
  claim: string,
): Promise<void> {
  await createNamespace(site, claim);
  await site.trivet(`volumes bring-back ${id} --as ${claim} --confirm test`);
  requireSame(claim, await readInPod(site, claim), records);
  ledger.fill(claim, records);
}

async function erase(run: Run): Promise<unknown> {
  if (unclaimed(run).length < 3) return false;
  const { id, kind, records } = pick(run.random, unclaimed(run));
  await run.site.trivet(`volumes erase ${id} --confirm test`);
  run.ledger.forgive(records);
  return kind !== 'volume' || untilGone(run, volumeFile(id));
}

async function emptyTrash({ site, ledger }: Run): Promise<void> {
  await site.trivet('volumes erase trash --confirm test');
  ledger.forgive([...ledger.deleted]);
}

async function switchAddon(run: Run): Promise<void> {
  run.hasAddon = !run.hasAddon;
  await run.site.trivet(run.hasAddon ? 'enable dashboard' : 'disable dashboard --delete-data');
}

async function backUp(run: Run): Promise<void> {
  await until('a backup is complete', () => run.site.trivet('backup claims --force --strict'), limitSeconds);
  run.saved = new Map(run.ledger.claims);
}

async function restoreClaim({ site, ledger, saved, random }: Run): Promise<unknown> {
  const choices = [...saved].filter(([claim, records]) => ledger.claims.has(claim) && records.length > 0);
  if (choices.length === 0) return false;
  const [claim, records] = pick(random, choices);
  const replaced = ledger.claims.get(claim) ?? [];
  // A restore does not end pods that nothing would create again.
  const { home, name } = partsOf(claim);
  await site.api('DELETE', `${home}/pods/${name}`);
  await until('the pod is gone', async () => (await site.api('GET', `${home}/pods/${name}`)) === null);
  await site.trivet(
    `restore claims --identity ${site.paths.keys}/operator.key --claim ${claim} --confirm test`,
  );
  ledger.fill(claim, records);
  return ledger.forgive(replaced);
}
