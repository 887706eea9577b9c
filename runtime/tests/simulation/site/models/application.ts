/** The behaviour of the application's containers. `database.ts` has their work on the data. */
import { durationText } from '../history/journal.ts';
import { breaksWeb } from '../history/plan.ts';
import type { Container, Machine, Site } from './site.ts';

export type ContainerState = 'starting' | 'ready' | 'unready' | 'crashing' | 'succeeded' | 'failed';

/** Longer than `trialSeconds`, which a startup probe extends, but shorter than the rollout's 15 minutes. */
const slowStartSeconds = 700;

/** Longer than a trial waits for the running release after a restart, but shorter than `trialSeconds`. */
const warmUpSeconds = 420;

export function stateOf(site: Site, container: Container): ContainerState {
  const { pace, machines, bystander } = site;
  const { program, version, startedAt, isBlocked, work } = container;
  if (program === 'bystander') return pace.now() < bystander.brokenUntil ? 'unready' : 'ready';
  const isSlow = program === (site.plan.layout === 'server' ? 'web' : 'database');
  const startSeconds = isSlow && version.kind === 'starts slowly' ? slowStartSeconds : 0;
  if (pace.now() - startedAt < startSeconds * 1000) return 'starting';
  if (program === 'report') return 'succeeded';
  if (program !== 'web' && work !== 'done' && work !== 'failed') return 'unready';
  if (program === 'migration') return work === 'done' ? 'succeeded' : 'failed';
  if (program === 'database') return work === 'done' ? 'ready' : 'crashing';
  if (breaksWeb(site.plan, version.kind)) return 'crashing';
  if (version.kind === 'never gets ready' || isBlocked || isWarmingUp(site, container)) return 'unready';
  const flawed = machines.filter((one) => one.version.kind === 'fails on two machines' && !one.isWitness);
  return flawed.length >= 2 ? 'unready' : 'ready';
}

export function isWarmingUp({ plan, pace }: Site, { program, startedAt }: Container): boolean {
  return plan.hazard === 'slow start' && program === 'web' && pace.now() - startedAt < warmUpSeconds * 1000;
}

export function startContainer({ site, name, containers }: Machine, uid: string, container: Container): void {
  const { application, journal, world } = site;
  const { program, version } = container;
  containers.set(uid, container);
  journal.log(`  ${name} starts ${program}:${version.name}`);
  if (program === 'web' && site.plan.hazard === 'bystander') breakBystander(site, version.name);
  if (program === 'report') application.reportedAt = world.now;
}

/** The outage is longer than `trialSeconds`, and may last through the release's next trial. */
function breakBystander({ bystander, pace, world, journal }: Site, version: string): void {
  if (Number(version) <= Number(bystander.version)) return;
  const seconds = world.between(900, 9_000);
  Object.assign(bystander, { version, brokenUntil: pace.now() + seconds * 1000 });
  journal.tell(`the bystander stops answering for ${durationText(seconds)}`);
}
