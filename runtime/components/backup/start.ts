/** Saves and restores the volumes of this node. It is always on, because `trivet backup` needs no addon. */

import type { Served } from '../../admin/methods.ts';
import { pause } from '../../base/clock.ts';
import { existsSync } from '../../base/host/files.ts';
import { setInterval } from '../../base/host/time.ts';
import { messageOf } from '../../base/message-of.ts';
import { volumeMarks } from '../../base/previous-version.ts';
import { listedProblems } from '../../base/problems/sentences.ts';
import { repeat } from '../../base/repeat.ts';
import { repositorySchema } from '../../cluster/backup/repository.ts';
import { addonSettings } from '../../config/addons/list.ts';
import type { ComponentContext, RunningComponent } from '../component.ts';
import type { ReleaseSnapshots } from '../release-snapshots.ts';
import { backupCalls } from './calls.ts';
import { askDatabase } from './copy/ask-database.ts';
import { copyDirectly, copySources } from './copy/copy-sources.ts';
import { finishCopy, giveUpCopy, readFingerprint } from './copy/handover.ts';
import { removeIndexes } from './copy/volume-pair.ts';
import { restoreImages } from './images/restore-images.ts';
import { saveOwnImages } from './images/save-images.ts';
import { methods } from './methods.ts';
import { moveClaim } from './move/move-claim.ts';
import { describeUnfinished } from './namespace/progress.ts';
import { backupPaths } from './paths.ts';
import { copyOldVolume, fillNewVolume, surveyDisks, surveyVolume } from './replace/node-jobs.ts';
import { describeReplacement, isWorthReporting, readReplacements } from './replace/replacement.ts';
import { runReplacements } from './replace/run-replacements.ts';
import { isOnTrial, markNode } from './replace/settled-members.ts';
import { removeVolumeContainer } from './restic/volume-container.ts';
import { fillClaim } from './restore/fill-claim.ts';
import { findTarget } from './restore/find-target.ts';
import { describeHeldVolumes, releaseHeldVolumes } from './restore/held-volumes.ts';
import { readNeededSources } from './restore/needed-sources.ts';
import { describeOrder, readOrders } from './restore/orders.ts';
import { reachRepository, readClaimFacts } from './restore/plan-facts.ts';
import { restoreClaim, restoreFromRepository } from './restore/restore-claim.ts';
import { Restores } from './restore/run-restores.ts';
import { type BackupContext, oneAtATime, siteOf } from './site.ts';
import { releaseSnapshotsOf } from './snapshots/release-snapshots.ts';
import { revertCommand } from './snapshots/revert-claims.ts';
import { Clones } from './snapshots/run-clones.ts';
import { snapshotCommand } from './snapshots/take-snapshots.ts';
import { answerLocally, removeUploads } from './stores/local-stores.ts';
import { Relays } from './stores/relays.ts';
import { removeTransfers } from './stores/transfers.ts';
import { removeAbandoned } from './temporary.ts';
import { runAfterHooks } from './volumes/run-hooks.ts';
import { saveGroup } from './volumes/save-group.ts';
import { saveVolumes } from './volumes/save-volumes.ts';

const sweepMilliseconds = 60_000;
const roomMilliseconds = 10_000;
/** A job outlasts an election. */
const maxSecondsWithoutQuorum = 10;

export function start(context: ComponentContext): RunningComponent & ReleaseSnapshots {
  const site = siteOf(context);
  const relays = new Relays();
  const inTurn = oneAtATime();
  const beginInTurn = oneAtATime();
  const asJob =
    <Job, Result>(
      work: (site: BackupContext, job: Job, signal: AbortSignal) => Promise<Result>,
      queue = inTurn,
    ) =>
    (job: Job, caller: AbortSignal) =>
      queue(() => withQuorum(site, caller, (signal) => work(site, job, signal)));
  let restores: Restores | null = null;
  let clones: Clones | null = null;
  let imageWarnings: readonly string[] = [];
  inTurn(() => finishEarlierJob(site)).catch((error: unknown) =>
    site.log.warn({ error: messageOf(error) }, 'the remains of an earlier backup could not be removed'),
  );
  void sweepUploads(site);
  const failure = 'the unfinished snapshots could not be checked';
  void repeat({ ...site, everyMilliseconds: roomMilliseconds, failure }, async () => {
    if (site.runningNode() !== null && site.serving.obstacle === null) await giveUpCopy(site);
  });
  void markNode(site);
  return {
    ...releaseSnapshotsOf(site),
    lead: (term) => {
      restores = new Restores(site, term);
      void restores.run();
      void runReplacements(site, term);
      clones = new Clones(site, term);
      void clones.run();
      void restoreImages(site, term.signal, (warnings) => {
        imageWarnings = warnings;
      });
    },
    calls: backupCalls.serve({
      'backup.ping': async () => ({ ...volumeMarks, isOnTrial: isOnTrial() }),
      'replace.disks': async () => surveyDisks(site),
      'replace.volume': (claim) => surveyVolume(site, claim),
      'replace.copy': asJob(copyOldVolume),
      // A release must not wait behind a backup. Its copy needs neither the container nor the freezer.
      'replace.read': (job, caller) =>
        (job.replacement.isHandover ? asJob(copyDirectly, beginInTurn) : asJob(copySources))(job, caller),
      'handover.finish': asJob(finishCopy, oneAtATime()),
      'handover.fingerprint': (claim, caller) =>
        withQuorum(site, caller, (signal) => readFingerprint(site, claim, signal)),
      'handover.askDatabase': (asked, caller) =>
        withQuorum(site, caller, (signal) => askDatabase(site, asked, signal)),
      'replace.fill': asJob(fillNewVolume),
      'backup.files': ({ root, request }) =>
        root.startsWith('relay/') ? relays.ask(root, request) : answerLocally(site.config(), root, request),
      'backup.save': asJob(saveGroup),
      'backup.images': asJob(saveOwnImages),
      'backup.fill': asJob(fillClaim),
    }),
    methods: methodsOf(site, relays),
    problems: () =>
      listedProblems('RestoreIncomplete', 'Cluster', [
        ...(restores?.warnings() ?? []),
        ...(clones?.warnings() ?? []),
        ...imageWarnings,
      ]),
    clusterProblems: async () =>
      listedProblems('RestoreIncomplete', 'Cluster', [
        ...(await readOrders(site.client)).map(describeOrder),
        ...(await describeHeldVolumes(site.client)),
        ...(await describeUnfinished(site.client)),
        ...(await readReplacements(site.client)).filter(isWorthReporting).flatMap(describeReplacement),
      ]),
  };
}

function methodsOf(site: BackupContext, relays: Relays): Served {
  const here = (root: string) => repositorySchema.parse({ address: `${site.credentials().nodeId}:${root}` });
  return methods.serve({
    'backup.volumes': (_params, call) => {
      const repository = here(relays.open(call));
      return saveVolumes(site, (group) => ({ ...repository, folder: String(group) }), call.signal, {
        onGroup: (text) => call.emit({ text }),
      });
    },
    'backup.answer': ({ id, answer }) => {
      relays.answer(id, answer);
      return {};
    },
    'restore.claim': async ({ volume: source, root, madeAt, ...choices }, call) => {
      const facts = { madeAt, bytes: source.bytes };
      const target = await findTarget(site, choices, facts, source);
      return root === undefined
        ? null
        : await restoreClaim(site, { target, source, facts, repository: here(root) }, call);
    },
    'restore.claimFacts': (params, { signal }) => readClaimFacts(site, params, signal),
    'restore.claimFrom': async ({ repository, ...params }, call) =>
      restoreFromRepository(site, await reachRepository(site, repository), params, call),
    'restore.namespace': async (params, call) =>
      (await import('./namespace/restore-namespace.ts')).restoreNamespace(site, params, call),
    'volumes.takeOver': async () => ({ volumes: await releaseHeldVolumes(site.client) }),
    'volumes.move': (params, call) => moveClaim(site, params, call),
    'volumes.snapshot': (params, call) => snapshotCommand(site, params, call),
    'volumes.revert': (params, call) => revertCommand(site, params, call),
  });
}

/** A node that is cut off gives up its job, because a replicated volume must be free to move. */
async function withQuorum<Result>(
  site: BackupContext,
  caller: AbortSignal,
  job: (signal: AbortSignal) => Promise<Result>,
): Promise<Result> {
  const lost = new AbortController();
  let seconds = 0;
  using _looking = setInterval(() => {
    seconds = site.serving.obstacle === null ? 0 : seconds + 1;
    if (seconds >= maxSecondsWithoutQuorum) lost.abort(new Error(`${site.nodeName()} has lost the quorum.`));
  }, 1_000);
  const signal = AbortSignal.any([caller, site.signal, lost.signal]);
  signal.throwIfAborted();
  return await job(signal);
}

/** Cleans up after an agent that has ended during a job. */
async function finishEarlierJob({ config, use, clock, log, signal }: BackupContext): Promise<void> {
  const { run, scratch, cache } = backupPaths(config());
  if (![scratch, cache].some((directory) => existsSync(directory))) return;
  await removeAbandoned(run, scratch);
  const { node } = await use('containers');
  if (node === null) return;
  for (let second = 0; second < 300 && node.problem() !== ''; second += 1) await pause(clock, 1_000, signal);
  if (signal.aborted) return;
  const { engine } = node.localPods();
  await removeVolumeContainer(engine);
  const budget = { seconds: addonSettings(config(), 'backup').hookSeconds, now: clock.now };
  for (const failure of await runAfterHooks(engine, run, budget)) log.warn(failure);
}

async function sweepUploads(site: BackupContext): Promise<void> {
  const { config, client, clock, log, signal } = site;
  const readUsed = async () => (await readNeededSources(client)).roots;
  const failure = 'uploaded backups could not be removed yet';
  await repeat({ clock, log, signal, everyMilliseconds: sweepMilliseconds, failure }, async () => {
    removeIndexes(site);
    await Promise.all([
      removeUploads(config(), readUsed),
      removeTransfers(backupPaths(config()).pods, readUsed),
    ]);
  });
}
