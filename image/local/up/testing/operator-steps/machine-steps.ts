/** The steps that restart, damage or replace machines. None of them may change a claim's records. */

import { match } from 'node:assert/strict';
import { renameSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { untilLeading } from '../../../../../runtime/admin/testing/cluster-waits.ts';
import { pick } from '../../../../../runtime/raft/testing/seeded-random.ts';
import { until } from '../../../../../runtime/testing/until.ts';
import type { LocalNode } from '../../local-node.ts';
import { localCluster } from '../local-nodes.ts';
import { claimOfSet, createClaim, setNames, untilApplied, writeManifests } from './claims.ts';
import { untilLabelled } from './ledger.ts';
import { dataOf, limitSeconds, replaceCard, ssdOf, statusOf } from './site.ts';
import { type Run, type Steps, write } from './volume-steps.ts';

export const machineSteps: Steps = {
  changeManifests: [5, changeManifests],
  killProgram: [8, killProgram],
  cutPower: [3, ({ site, random }) => whileOff([pick(random, site.nodes)], () => {})],
  damageDatastore: [2, damageDatastore],
  exchangeDisks: [2, byHand(exchangeDisks)],
  removeNode: [2, byHand(removeNode)],
  recover: [2, recover],
  restoreSite: [1, byHand(restoreSite)],
  reinstall: [1, byHand(reinstall)],
};

function byHand(step: (run: Run) => Promise<void>) {
  return (run: Run) => untilLabelled(run.site).then(() => step(run));
}

async function whileOff(nodes: readonly LocalNode[], change: () => unknown): Promise<void> {
  await Promise.all(nodes.map((node) => node.stop()));
  await change();
  await Promise.all(nodes.map((node) => node.start()));
}

/** Renames the StatefulSet, so that the old one is pruned. */
async function changeManifests(run: Run): Promise<void> {
  const { site } = run;
  run.sets = setNames.filter((name) => !run.sets.includes(name)).slice(0, 1);
  writeManifests(site, run.sets);
  await Promise.all(site.nodes.map((node) => node.killProgram('agent')));
  for (const node of site.nodes) node.startProgram('agent');
  await untilApplied(site);
  for (const name of setNames.filter((one) => !run.sets.includes(one))) {
    const pod = `/api/v1/namespaces/default/pods/${name}-0`;
    await until('the old pod is collected', async () => (await site.api('GET', pod)) === null, limitSeconds);
  }
  for (const name of run.sets) await write(run, claimOfSet(name));
}

async function killProgram({ site, random }: Run): Promise<void> {
  const [node, program] = [
    pick(random, site.nodes),
    pick(random, ['agent', 'helper', 'containerd'] as const),
  ];
  await node.killProgram(program);
  node.startProgram(program);
}

async function damageDatastore({ site, random }: Run): Promise<void> {
  const node = pick(random, site.nodes);
  const { id } = (await statusOf(node)).self;
  await whileOff([node], () => writeFileSync(path.join(dataOf(node), 'member.json'), '{'));
  await site.untilWhole();
  await site.trivet(`remove-node ${id}`);
}

async function exchangeDisks({ site, random }: Run): Promise<void> {
  const spared = pick(random, site.nodes);
  const pair = site.nodes.filter((node) => node !== spared);
  const [a = '', b = ''] = pair.map(ssdOf);
  await whileOff(pair, () => {
    renameSync(a, `${a}-moved`);
    renameSync(b, a);
    renameSync(`${a}-moved`, b);
  });
}

/** The machine then joins with a new card, and so under another name. */
async function removeNode({ site, random }: Run): Promise<void> {
  const node = pick(random, site.nodes.slice(1));
  const { name } = (await statusOf(node)).self;
  // The volumes move, except those without a PVC, and those of pods that nobody would create again.
  await site.trivet(`remove-node ${name}`).catch(async (error: unknown) => {
    match(String(error), /stays as it is.*--lose-volumes/s);
    await site.trivet(`remove-node ${name} --lose-volumes`);
  });
  await whileOff([node], () => replaceCard(node));
}

async function recover({ site, random }: Run): Promise<void> {
  const survivor = pick(random, site.nodes);
  const { clusterId } = await statusOf(survivor);
  await whileOff(
    site.nodes.filter((node) => node !== survivor),
    async () => {
      await until('the leader is gone', async () => (await statusOf(survivor)).leader === null);
      await until('the node recovers', () => site.trivet('recover --confirm test', survivor));
      await until(
        'a new cluster runs',
        async () => ![clusterId, null].includes((await statusOf(survivor)).clusterId),
      );
      // Two old members together would have a quorum again.
      const first = site.nodes.find((node) => node !== survivor)!;
      await first.start();
      await until(
        'a machine follows',
        async () => (await statusOf(first)).clusterId !== clusterId,
        limitSeconds,
      );
    },
  );
}

async function restoreSite({ site }: Run): Promise<void> {
  const [first] = site.nodes as [LocalNode];
  await site.trivet('backup objects --force --without-volumes');
  await whileOff(site.nodes, async () => {
    await Promise.all(site.nodes.map(replaceCard));
    await first.start();
    await until('the blank machine answers', () => statusOf(first));
    await site.trivet(`restore objects --identity ${site.paths.keys}/operator.key --confirm test`);
    await untilLeading(localCluster([first]));
  });
}

/** All cards are new, and there is no backup. The manifests and the operator create the same claims. */
async function reinstall(run: Run): Promise<void> {
  const { site, ledger } = run;
  await whileOff(site.nodes, () => Promise.all(site.nodes.map(replaceCard)));
  run.hasAddon = false;
  await untilApplied(site);
  for (const claim of ledger.claims.keys()) await createClaim(site, claim);
}
