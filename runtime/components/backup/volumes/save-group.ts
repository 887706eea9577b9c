/** Backs up a group of volumes of this node into one snapshot. */

import { timeOf } from '../../../base/clock.ts';
import { messageOf } from '../../../base/message-of.ts';
import type { Manifest, SavedVolume } from '../../../cluster/backup/manifest.ts';
import { joinManifests } from '../../../cluster/backup/manifest.ts';
import { addonSettings } from '../../../config/addons/list.ts';
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { keyOf, resources } from '../../../kubernetes/client/object-ref.ts';
import { claimsOf } from '../../../kubernetes/controllers/volumes/plan-protection.ts';
import { restoreIdOf } from '../../../kubernetes/controllers/volumes/restore-marks.ts';
import type { CriClient } from '../../../kubernetes/node/engine/cri-client.ts';
import { cri } from '../../../kubernetes/node/engine/cri-messages.ts';
import { podUidLabel } from '../../../kubernetes/node/pods/labels.ts';
import type { SaveJob } from '../calls.ts';
import { claimRefOf } from '../claims.ts';
import { backupPaths } from '../paths.ts';
import { createRepository } from '../restic/create-repository.ts';
import { despiteRepairs } from '../restic/output.ts';
import { openSession } from '../restic/session.ts';
import { startVolumeContainer } from '../restic/volume-container.ts';
import type { BackupContext } from '../site.ts';
import { copyConsistently } from './copy-consistently.ts';
import { describeClaim, directoryOf, measureFiles } from './describe-volume.ts';
import { type OpenVolume, openVolume, requireNode } from './open-volume.ts';
import { omit } from './plan-volumes.ts';
import { hookSecondsOf, reliesOnCommand, withoutHooks } from './pod-rules.ts';
import type { HookBudget } from './run-hooks.ts';
import { runAfterHooks, runBeforeHooks } from './run-hooks.ts';

type Group = Omit<SaveJob, 'hookSeconds'>;
export type SavedGroup = Manifest & Pick<SaveJob, 'hookSeconds'>;

/** A failure is part of the result, because the time of a failed command counts too. */
export async function saveGroup(site: BackupContext, job: SaveJob): Promise<SavedGroup> {
  const budget = { seconds: job.hookSeconds, now: site.clock.now };
  const saved = await save(site, job, budget).catch((error: unknown) => ({
    leftOut: job.claims.map((claim) => omit(claim, 'failed', messageOf(error))),
  }));
  return { ...joinManifests([saved]), hookSeconds: budget.seconds };
}

/** Runs no commands, and freezes their pods instead. */
export async function saveWithoutHooks(site: BackupContext, job: Group) {
  return (await save(site, job, { seconds: 0, now: site.clock.now }, false)).volumes ?? [];
}

async function save(
  site: BackupContext,
  { repository, claims }: Group,
  budget: HookBudget,
  runsHooks = true,
): Promise<Partial<Manifest>> {
  const { config, client, clock } = site;
  const { freezer, localPods } = requireNode(site);
  const { engine } = localPods();
  await using stack = new AsyncDisposableStack();
  const session = stack.use(await openSession(site, repository, site.signal));
  const opened = new Map<string, OpenVolume>();
  const described = [];
  for (const { metadata } of claims) {
    // A restore or a move may have come while this job waited.
    const claim = await client.get(claimRefOf(metadata));
    if (restoreIdOf(claim) !== '') throw new Error(`${metadata.name} is being restored or moved.`);
    opened.set(directoryOf(claim), await openVolume(site, claim, stack));
    described.push(await describeClaim(site, claim));
  }
  const isPrivileged = described.some((one) => one.isPrivileged);
  const { restic, sync } = stack.use(
    await startVolumeContainer(engine, session, opened, 'read', isPrivileged),
  );
  if (repository.folder !== '') await createRepository(session, repository.password);
  const paths = [...opened.keys()].map((name) => `/volumes/${name}`);
  const words = [
    'backup',
    '--json',
    '--no-scan',
    '--one-file-system',
    `--host=${site.credentials().clusterId}`,
    '--tag=volumes',
    ...paths,
  ];
  const { freezeSeconds, hookSeconds } = addonSettings(config(), 'backup');
  const notes = new Set<string>();
  const observe = async () => {
    const seen = await observeUsers(site, engine, claims);
    if (runsHooks && hookSeconds > 0) return seen;
    for (const pod of seen.pods.filter((one) => hookSecondsOf(one) > 0))
      notes.add(`the commands of the pod ${keyOf(pod)} did not run, because hookSeconds is 0`);
    return { ...seen, pods: seen.pods.map(withoutHooks) };
  };
  const { run } = backupPaths(config());
  const problems: string[] = [];
  const { pods } = await observe();
  let copiedAt = timeOf(clock.wallNow());
  const whileFrozen: typeof freezer.whileFrozen = (...words) => {
    copiedAt = timeOf(clock.wallNow());
    return freezer.whileFrozen(...words);
  };
  const { apparentBytes, ...copy } = await runBeforeHooks(engine, pods, run, budget, site.signal)
    // After a sync, the next write to a mapped page changes the time of its file.
    .then(sync)
    .then(() =>
      copyConsistently({
        backUp: (options, tolerated) =>
          despiteRepairs((more) => restic([...words, ...options, ...more], tolerated)),
        observe,
        freezer: { whileFrozen },
        freezeSeconds,
        now: clock.now,
      }),
    )
    .finally(async () => problems.push(...(await runAfterHooks(engine, run, budget))));
  const volumes: SavedVolume[] = [];
  for (const facts of described) {
    const size = await measureFiles(site, opened.get(facts.directory)!.directory).catch(() => ({ bytes: 0 }));
    volumes.push({ ...facts, ...copy, ...size, folder: repository.folder });
  }
  const hasHoles = apparentBytes > volumes.reduce((sum, { bytes }) => sum + bytes, 0);
  const hasCommand = pods.some(reliesOnCommand);
  return {
    volumes: volumes.map((one) => ({ ...one, hasHoles, hasCommand, copiedAt })),
    problems,
    notes: [...notes],
  };
}

/** Asks the container engine, because the status of a pod may be late. */
export async function observeUsers(
  { client, nodeName }: BackupContext,
  engine: CriClient,
  claims: readonly ApiObject[],
) {
  const { items: sandboxes } = await engine.listPodSandbox({});
  const namespace = claims[0]?.metadata.namespace ?? '';
  const { items } = await client.list({
    ...resources.pods,
    namespace,
    fieldSelector: `spec.nodeName=${nodeName()}`,
  });
  const users = items.filter((pod) =>
    claims.some(({ metadata }) => claimsOf(pod).includes(metadata.name ?? '')),
  );
  const sandboxesOf = (pod: ApiObject) =>
    sandboxes.filter(({ labels }) => labels[podUidLabel] === pod.metadata.uid);
  return {
    pods: users.filter((pod) => sandboxesOf(pod).some(({ state }) => state === cri.sandboxState.ready)),
    runs: users
      .flatMap(sandboxesOf)
      .map(({ id }) => id)
      .sort()
      .join(),
  };
}
