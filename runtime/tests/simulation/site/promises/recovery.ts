/** Promises 4 and 5: the state that a site must reach by itself when its faults have ended. */
import { messageOf } from '../../../../base/message-of.ts';
import { isMirrored } from '../../../../components/storage/device.ts';
import type { Rule } from '../history/journal.ts';
import { versionKinds } from '../history/plan.ts';
import { stateOf } from '../models/application.ts';
import { drbdOf } from '../models/drbd.ts';
import type { Version } from '../models/publisher.ts';
import type { Container, Site } from '../models/site.ts';

export type Shortfall = readonly [Rule, string];

/** Returns what the site still lacks; null if it is as promised. */
export async function findShortfall(site: Site): Promise<Shortfall | null> {
  const unrecovered = (why: string | null): Shortfall | null =>
    why === null ? null : ['5: the site recovers by itself', why];
  const ofMembers = await explainMembers(site);
  if (ofMembers !== null || !site.plan.hasApplication) return unrecovered(ofMembers);
  const { newest } = site.publisher;
  const rollout = await site.machines[0]!.ask('update.rollout', { action: 'status' }).catch(() => null);
  if (rollout === null) return unrecovered('trivet update status fails');
  const versions = site.machines.map(({ version }) => version);
  const state = `the machines run ${versions.map(({ name }) => name).join(', ')}, and say: ${[rollout.text, ...rollout.problems].join(' ')}`;
  if (newest.fate === 'wanted' && versionKinds[newest.kind]) {
    const hasArrived = site.machines.every(
      (one) => one.version === newest && one.slots.status().state === 'good',
    );
    return unrecovered(
      hasArrived ? explainApplication(site, newest) : `version ${newest.name} has not arrived: ${state}`,
    );
  }
  const outcomeOf = ({ name }: Version) =>
    rollout.verdicts?.find(({ origin }) => origin.endsWith(` ${name}`))?.outcome;
  const hasFailed = (one: Version): boolean =>
    rollout.failures?.some(({ version }) => version === one.name) ||
    ['undone', 'stopped'].includes(outcomeOf(one) ?? '');
  const outage = explainApplication(site, null);
  const isHarmless =
    outage === null && versions.every((one) => one === newest) && newest.kind === 'fails on two machines';
  if (newest.fate === 'wanted' && !hasFailed(newest) && !isHarmless)
    return [
      '4: a bad version does not stay in silence',
      `no failure of version ${newest.name} is recorded: ${state}`,
    ];
  const stopped = site.publisher.versions.find((one) => outcomeOf(one) === 'stopped');
  if (stopped !== undefined)
    return mayStop(site)
      ? null
      : [
          '4: a bad version does not stay in silence',
          `release ${stopped.name} has no reason to stay: ${state}`,
        ];
  if (outage !== null) return ['4: a bad version does not stay in silence', `${outage}: ${state}`];
  const staying = site.machines.filter(({ version }) => outcomeOf(version) === 'undone');
  const { problems = [] } = (await staying[0]?.ask('status', {}).catch(() => null)) ?? {};
  const isReported = staying.every(({ name }) =>
    problems.some(({ code, subject }) => code === 'UpdateNotUndone' && subject === `Node ${name}`),
  );
  return isReported
    ? null
    : ['4: a bad version does not stay in silence', `a machine has not left an undone version: ${state}`];
}

/** A release whose programs have not served must go back, unless a fault or a lack of room costs its copy. */
function mayStop({ plan, application, journal }: Site): boolean {
  const hasChanged = Math.max(application.newestWriter, application.remoteSchema) > 1;
  return hasChanged || plan.dataBytes > 5e9 || Object.keys(journal.faults).length > 0;
}

/** Returns why the machines are not one complete cluster with all copies of its volume; null if they are. */
export async function explainMembers({ machines, plan }: Site): Promise<string | null> {
  const absent = machines.find(({ agent }) => !agent?.running);
  if (absent !== undefined) return `${absent.name} has no agent`;
  const devices = machines.flatMap((one) => [...drbdOf(one).devices.values()]);
  const isWhole = devices.length >= 2 && devices.every((one) => isMirrored(one.state()));
  if (plan.claim === 'replicated' && !isWhole) return 'a volume lacks a current copy';
  for (const machine of machines) {
    const status = await machine.ask('status', {}).catch(messageOf);
    if (typeof status === 'string') return status;
    const online = status.nodes.filter((node) => node.online).length;
    if (status.leader === null || online !== machines.length || (online >= 3 && !status.highAvailability))
      return `${machine.name} sees ${online} of ${machines.length} machines: ${status.reason}`;
  }
  return null;
}

/** Returns why the application does not serve, or not with the wanted version; null if it does. */
function explainApplication(site: Site, wanted: Version | null): string | null {
  const servers = site.machines
    .flatMap(({ containers }) => [...containers.values()])
    .filter(({ program }) => program === 'web' || program === 'database');
  const isOutdated = ({ program, version }: Container): boolean =>
    version !== (wanted ?? version) && (program === 'web' || site.plan.layout !== 'server');
  const wrong = servers.find((one) => stateOf(site, one) !== 'ready' || isOutdated(one));
  if (wrong !== undefined) return `${wrong.program}:${wrong.version.name} is still ${stateOf(site, wrong)}`;
  const count = servers.filter(({ program }) => program === 'web').length;
  if (count !== 2) return `${count} web servers run instead of 2`;
  const isWriting = site.world.now - site.application.writtenAt < 2_000;
  return site.plan.claim === null || isWriting ? null : 'the database does not write';
}
