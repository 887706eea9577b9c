/** The commands of a site's operator. */
import { messageOf } from '../../../../base/message-of.ts';
import { workloadOf } from '../../../../components/manifests/testing/releases.ts';
import { readStored } from '../../../../components/rollout/stored-state.ts';
import type { ApiClient } from '../../../../kubernetes/client/api-client.ts';
import { refIn, resources } from '../../../../kubernetes/client/object-ref.ts';
import { clientAs, masterUser } from '../../../../kubernetes/client/open-context.ts';
import { pick } from '../../../../raft/testing/seeded-random.ts';
import { clusterName } from '../models/image.ts';
import type { Version } from '../models/publisher.ts';
import type { Machine, Site } from '../models/site.ts';
import type { VersionKind } from './plan.ts';

/** These attempts take longer than all faults of a history. */
const maxAttempts = 200;

export function anyMachine({ world, machines }: Site): Machine {
  return pick(world.random, machines);
}

/** Repeats a command on random machines until it succeeds. */
export async function insist<Result>(
  site: Site,
  command: (machine: Machine) => Promise<Result>,
): Promise<Result> {
  for (let attempts = 0; ; await site.sleep(3)) {
    try {
      return await command(anyMachine(site));
    } catch (error) {
      site.journal.log(`  a command has failed: ${messageOf(error)}`);
      if (++attempts > maxAttempts)
        site.journal.fail('5: the site recovers by itself', `a command keeps failing: ${messageOf(error)}`);
    }
  }
}

/** Uses the API of a random machine. */
export async function withApi<Result>(
  site: Site,
  work: (api: ApiClient) => Promise<Result>,
): Promise<Result> {
  const { agent, name } = anyMachine(site);
  const services = agent?.services;
  if (!agent || !services) throw new Error(`${name} has no API`);
  return await agent.call(() => work(clientAs(services, masterUser)));
}

/** Creates a Deployment that is no part of any release, as kubectl would. */
export async function createBystander(site: Site): Promise<void> {
  const ref = { ...resources.deployments, namespace: 'default', name: 'bystander' };
  const body = workloadOf('Deployment', ref.name, 'bystander:1');
  await insist(site, () => withApi(site, (api) => api.patch(ref, { kind: 'apply', force: true, body })));
  await site.sleep(10);
}

/** `kubectl rollout restart` for the database. */
export async function restartDatabase(site: Site): Promise<void> {
  const annotations = { 'kubectl.kubernetes.io/restartedAt': String(site.world.now) };
  const body = { spec: { template: { metadata: { annotations } } } };
  const restart = async (api: ApiClient): Promise<void> => {
    const { items } = await api.list({ ...resources.deployments, namespace: 'default' });
    for (const { metadata } of items.filter((one) => one.metadata.name?.startsWith('database')))
      await api.patch(refIn(resources.deployments, metadata), { kind: 'merge', body });
  };
  site.pace.slowDown(10);
  site.journal.tell(`kubectl rollout restart: ${await withApi(site, restart).then(() => 'done', messageOf)}`);
}

export async function release(site: Site, kind: VersionKind): Promise<void> {
  const version = site.publisher.build(kind);
  version.lastRecord = site.application.lastRecord;
  if (site.plan.undoData) giveUpRecords(site, version);
  const isUpload = site.plan.delivery === 'upload';
  if (isUpload) await insist(site, (machine) => upload(machine, version));
  site.journal.tell(`version ${version.name} (${kind}) is ${isUpload ? 'uploaded with --all' : 'published'}`);
}

/** No copy for a version is older than that version. */
function giveUpRecords({ application }: Site, { lastRecord }: Version): void {
  application.keptRecord = Math.min(application.keptRecord, lastRecord);
}

async function upload(machine: Machine, { bytes, file }: Version): Promise<void> {
  const { sha256, sizeBytes } = file;
  const head = bytes.toString('base64');
  const { presentBytes: offset } = await machine.ask('update.begin', {
    sha256,
    sizeBytes,
    head,
    retry: false,
  });
  if (offset < sizeBytes)
    await machine.ask('update.piece', { sha256, offset, data: bytes.toString('base64', offset) });
  await machine.ask('update.offer', { sha256 });
}

/** Pauses the updates, or pins the version before the newest, until `meanwhile` has ended. */
export async function hold(
  site: Site,
  action: 'pause' | 'pin',
  meanwhile: () => Promise<void>,
): Promise<void> {
  const { name, holds } = site.publisher.newest;
  if (site.publisher.versions.some((one) => one.holds.has(action))) return;
  const version = String(Number(name) - 1);
  holds.set(action, Infinity);
  await insist(site, (machine) => machine.ask('update.rollout', { action, version }));
  holds.set(action, site.world.now);
  // A pin cancels an upload.
  if (action === 'pin' && site.plan.delivery === 'upload') doubtVersions(site);
  await meanwhile();
  holds.set(action, Infinity);
  await insist(site, (machine) =>
    machine.ask('update.rollout', { action: action === 'pin' ? 'unpin' : 'resume' }),
  );
  holds.delete(action);
}

export async function withdraw(site: Site): Promise<void> {
  const { newest } = site.publisher;
  if (site.plan.delivery !== 'source' || newest.fate === 'withdrawn') return;
  newest.fate = 'withdrawn';
  site.journal.tell(`version ${newest.name} is withdrawn`);
  const { indexNumber } = site.publisher;
  await insist(site, async ({ agent }) => {
    const stored = await agent?.call(
      () => agent.services && readStored(clientAs(agent.services, masterUser)),
    );
    if ((stored?.state.indexNumber ?? 0) < indexNumber)
      throw new Error('the site has not read the index yet');
  });
  site.journal.tell(`the site knows that version ${newest.name} is withdrawn`);
  newest.holds.set('withdrawal', site.world.now);
}

export async function rollBack(site: Site, action: 'rollback' | 'rollback --with-data'): Promise<void> {
  const { publisher } = site;
  if (action !== 'rollback') for (const version of publisher.versions.slice(1)) giveUpRecords(site, version);
  const outcome = await anyMachine(site)
    .ask('update.release', { action, confirm: clusterName })
    .then(
      ({ origin }) => ({ code: '', message: `leaves ${origin}` }),
      (error: NodeJS.ErrnoException) => error,
    );
  site.journal.tell(`trivet update ${action}: ${outcome.message}`);
  if (outcome.code !== 'invalid') doubtVersions(site);
}

export function doubtVersions({ publisher }: Site): void {
  for (const version of publisher.versions.slice(1))
    if (version.fate === 'wanted') version.fate = 'uncertain';
}
