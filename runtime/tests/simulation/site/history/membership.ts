/** The operator's changes of the members. Each is left out where the manual says that it loses data. */
import { messageOf } from '../../../../base/message-of.ts';
import { clusterName } from '../models/image.ts';
import { cutPower, restorePower, switchOn } from '../models/power.ts';
import { Machine, type Site } from '../models/site.ts';
import { explainMembers } from '../promises/recovery.ts';
import { anyMachine, doubtVersions, insist } from './operator.ts';

const maxMachines = 5;
const changing = new WeakSet<Site>();

/** The operator makes one change of the members at a time, and leaves out those in between. */
export async function changeMembers(site: Site, change: (site: Site) => Promise<void>): Promise<void> {
  if (changing.has(site)) return;
  changing.add(site);
  await change(site);
  changing.delete(site);
}

/** A machine from the shelf has version 1, and gets a later one only from a source. */
function acceptsMachines({ plan }: Site): boolean {
  return plan.versions.length === 0 || plan.delivery === 'source';
}

export async function grow(site: Site, isWitness = false): Promise<void> {
  if (site.machines.length >= maxMachines || !acceptsMachines(site)) return;
  const machine = new Machine(site, isWitness);
  site.journal.tell(`the new machine ${machine.name} is switched on`);
  switchOn(machine);
  await admit(machine, site.machines[0]!);
}

/** Waits until a machine has joined the cluster of `member`. After a removal, that needs an approval. */
async function admit({ site, name }: Machine, member: Machine): Promise<void> {
  await insist(site, async () => {
    const { nodes, problems = [] } = await member.ask('status', {});
    for (const { subject } of problems.filter(({ code }) => code === 'ApprovalNeeded'))
      await member.ask('nodes.enrolment', { action: 'approve', node: subject.split(' ')[1]! });
    if (!nodes.some((node) => node.name === name && node.online)) throw new Error(`${name} has not joined`);
  });
}

export async function replace(site: Site): Promise<void> {
  const { machines, journal, plan } = site;
  if (machines.length < 3 || plan.claim === 'local' || !acceptsMachines(site) || !(await isWhole(site)))
    return;
  const lost = anyMachine(site);
  journal.tell(`${lost.name} seems destroyed`);
  cutPower(lost);
  machines.splice(machines.indexOf(lost), 1);
  site.removed.push(lost);
  await site.sleep(site.world.between(5, 60));
  await insist(site, async (machine) => {
    const { nodes, leader } = await machine.ask('status', {});
    if (leader === null) throw new Error('there is no leader');
    if (nodes.some(({ name }) => name === lost.name))
      await machine.ask('node.remove', { node: lost.name, force: true });
  });
  journal.tell(`trivet remove-node ${lost.name}`);
  if (site.world.random() < 0.7) {
    await site.sleep(site.world.between(0, 10));
    journal.tell(`the removed machine ${lost.name} has power again`);
    restorePower(lost);
    await checkRefused(lost);
  }
  await grow(site, lost.isWitness);
}

/** `trivet remove-node` for a machine that runs. Only a copy of a replicated volume can move. */
export async function remove(site: Site): Promise<void> {
  const { machines, journal, plan } = site;
  if (machines.length < 4 || plan.claim === 'local' || !(await isWhole(site))) return;
  const leaving = anyMachine(site);
  journal.tell(`trivet remove-node ${leaving.name}, which runs`);
  const order = { node: leaving.name, skipsObstacles: false };
  if (plan.hasApplication)
    await insist(site, async (machine) => {
      const [obstacle] = (await machine.ask('node.evacuate', order)).obstacles;
      if (obstacle !== undefined) throw new Error(obstacle.reason);
    });
  machines.splice(machines.indexOf(leaving), 1);
  site.removed.push(leaving);
  await insist(site, async (machine) => {
    site.disturb(10);
    const { nodes, leader } = await machine.ask('status', {});
    if (leader !== null && !nodes.some(({ name }) => name === leaving.name)) return;
    await machine.ask('node.remove', { node: leaving.name, force: false });
    throw new Error(`${leaving.name} is still a member`);
  });
  await checkRefused(leaving);
}

/** Lets a removed machine run for a while, in which it must get nothing from the cluster. */
async function checkRefused(removed: Machine): Promise<void> {
  const { site, name } = removed;
  const refuse = (what: string) => site.journal.fail('7: the status is true', `the removed ${name} ${what}`);
  await site.sleep(site.world.between(10, 20));
  if (await removed.ask('kv.put', { key: 'removed', value: name }).catch(() => null)) refuse('can write');
  for (const machine of site.machines) {
    const status = await machine.ask('status', {}).catch(() => null);
    if (status?.nodes.some((node) => node.name === name && node.online)) refuse('is a member again');
  }
  cutPower(removed);
}

/** All machines but one fail, that one is recovered, and the others return. */
export async function recover(site: Site): Promise<void> {
  const survivor = anyMachine(site);
  const others = site.machines.filter((one) => one !== survivor);
  if (others.length < 2 || survivor.isWitness || !(await isWhole(site))) return;
  site.journal.tell(`all machines but ${survivor.name} have no power`);
  others.forEach(cutPower);
  site.emit('recovery');
  await site.sleep(10);
  const readStatus = () => insist(site, () => survivor.ask('status', {}));
  const { clusterId } = await readStatus();
  const answer = await survivor.ask('recover', { confirm: clusterName }).then(() => 'done', messageOf);
  site.journal.tell(`trivet recover on ${survivor.name}: ${answer}`);
  doubtVersions(site);
  await site.sleep(site.world.between(5, 30));
  const isRecovered = (await readStatus()).clusterId !== clusterId;
  for (const machine of others) {
    site.journal.tell(`${machine.name} has power again`);
    restorePower(machine);
    // Two that return together would go on as the old cluster.
    if (isRecovered) await admit(machine, survivor);
  }
}

async function isWhole(site: Site): Promise<boolean> {
  const { count } = site.disturbances;
  return (await explainMembers(site)) === null && count === site.disturbances.count;
}
