/** Starts the addon `backup`. Every node answers its commands, and one node changes the repository. */

import type { Served } from '../../../admin/methods.ts';
import { pause } from '../../../base/clock.ts';
import type { Problem } from '../../../base/problems/problem.ts';
import { problemIf, problemOf, sentencesOf } from '../../../base/problems/problem.ts';
import { listedProblems } from '../../../base/problems/sentences.ts';
import { RecordError } from '../../../base/records/record.ts';
import { addonSettings } from '../../../config/addons/list.ts';
import { resources } from '../../../kubernetes/client/object-ref.ts';
import { perform } from '../../../kubernetes/client/writes.ts';
import { explainMissingPrograms } from '../../addons/missing-programs.ts';
import type { CleanUpContext, ComponentContext, RunningComponent } from '../../component.ts';
import type { CallName, CallParams, CallResult } from '../../runner/call-table.ts';
import { Latest } from '../../runner/latest.ts';
import { backupsIn, chooseBackup, listSnapshots, readManifest } from '../repository/catalog.ts';
import { withClaims } from '../repository/choose-claim.ts';
import { findRestic, openSession } from '../restic/session.ts';
import { restoreFromRepository } from '../restore/restore-claim.ts';
import { type BackupContext, requireQuorum, siteOf } from '../site.ts';
import { planVolumes } from '../volumes/plan-volumes.ts';
import { BackupLeader, occasionOf, scheduleOf } from './backup-leader.ts';
import { leaderCalls } from './calls.ts';
import { lastSaved, statusOfClaims } from './claim-status.ts';
import { methods } from './methods.ts';
import { needsRepository, readRecord, readRepository, readTarget, recordRef } from './own-objects.ts';
import type { RunRecord } from './plan-schedule.ts';
import { verificationOf, warningsOf } from './plan-schedule.ts';
import { verificationWarnings } from './plan-verification.ts';

export { rights } from './rights.ts';

/** A command waits this long for the election of the addon's leader. */
const electionSeconds = 45;

export function start(context: ComponentContext): RunningComponent {
  const site = siteOf(context);
  const { config } = site;
  const { images } = config().containers;
  if (findRestic(images) === null) return waitingFor(explainMissingPrograms('backup', images), site);
  const leaders = new Latest<BackupLeader>();
  const asLeader = async <Result>(job: (own: BackupLeader) => Promise<Result>) => {
    const own = leaders.value;
    if (own === null) throw new Error('Another node has just taken over the backups: try again.');
    return await own.turns.take(() => job(own));
  };
  const waitsFor = () =>
    addonSettings(config(), 'backup').repository === '' && !config().addons.fleet?.enabled
      ? needsRepository
      : null;
  return {
    lead: ({ signal }) => {
      leaders.set(new BackupLeader({ ...site, signal }));
      void leaders.value?.followSchedule();
    },
    calls: leaderCalls.serve({
      'backups.leads': async () => leaders.value !== null,
      'backups.run': () => asLeader((own) => own.backUp('request')),
      'backups.check': () => asLeader((own) => own.check()).then(() => ({})),
      'backups.takeOver': () => asLeader((own) => own.takeOver()).then(() => ({})),
      'backups.delete': ({ id }) => asLeader((own) => own.delete(id)).then(() => ({})),
    }),
    methods: methodsOf(site),
    waitsFor,
    problems: () => problemIf('AddonMisconfigured', 'Addon backup', waitsFor()),
    details: () => {
      const hasOperator = config().operators.length > 0;
      const advice =
        'no operator’s key opens the backups: keep a copy of the Secret kube-system/trivet-backup-key';
      return leaders.value?.details().concat(hasOperator ? [] : advice) ?? [];
    },
    clusterProblems: () => readClusterProblems(site),
  };
}

async function readCurrentRecord(site: BackupContext): Promise<RunRecord | null> {
  const record = await readRecord(site);
  const { address } = await readTarget(site);
  return record?.clusterId === site.credentials().clusterId && record.address === address ? record : null;
}

export async function readClusterProblems(site: BackupContext): Promise<readonly Problem[]> {
  try {
    if (site.config().addons.fleet?.enabled && (await readTarget(site)).address === '')
      return [problemOf('AddonMisconfigured', 'Addon backup', needsRepository)];
    return problemsFor(site, await readCurrentRecord(site));
  } catch (error) {
    if (error instanceof RecordError) return listedProblems('BackupFailed', 'Addon backup', [error.message]);
    throw error;
  }
}

function problemsFor(site: BackupContext, record: RunRecord | null): readonly Problem[] {
  if (record === null) return [];
  return [
    ...listedProblems(
      'BackupFailed',
      'Addon backup',
      warningsOf(record, scheduleOf(site), site.clock.wallNow()),
    ),
    ...listedProblems(
      'BackupUnverified',
      'Addon backup',
      verificationWarnings(verificationOf(record), occasionOf(site)),
    ),
  ];
}

export async function cleanUp({ client, deleteData }: CleanUpContext) {
  if (deleteData) await perform(client, { kind: 'remove', ref: recordRef });
}

function waitingFor(sentence: string, site: BackupContext): RunningComponent {
  return {
    waitsFor: () => sentence,
    problems: () => [problemOf('AddonMisconfigured', 'Addon backup', sentence)],
    methods: methodsOf(site),
  };
}

function methodsOf(site: BackupContext): Served {
  const open = async (signal: AbortSignal) =>
    openSession(site, (await readRepository(site)).repository, signal);
  return methods.serve({
    'backups.list': async (_params, { signal }) => {
      await using session = await open(signal);
      return backupsIn(await listSnapshots(session));
    },
    'backups.status': async (_params, { signal }) => {
      await using session = await open(signal);
      const backups = await withClaims(session, backupsIn(await listSnapshots(session)));
      const { items } = await site.client.list({ ...resources.persistentVolumeClaims, namespace: '' });
      const record = await readCurrentRecord(site);
      const volumes = (await site.client.list({ ...resources.persistentVolumes, namespace: '' })).items;
      const { leftOut } = planVolumes({ claims: items, volumes, pods: [], isOnline: site.members.isOnline });
      const saved = lastSaved(backups, site.credentials().clusterId);
      return {
        claims: statusOfClaims(items, saved, verificationOf(record), leftOut),
        warnings: problemsFor(site, record).map(sentencesOf),
      };
    },
    'backups.show': async ({ id }, { signal }) => {
      await using session = await open(signal);
      const backup = chooseBackup(backupsIn(await listSnapshots(session)), id);
      return { backup, manifest: await readManifest(session, backup) };
    },
    'backups.run': (_params, { signal }) => askLeader(site, 'backups.run', {}, signal),
    'backups.check': (_params, { signal }) => askLeader(site, 'backups.check', {}, signal),
    'backups.takeOver': (_params, { signal }) => askLeader(site, 'backups.takeOver', {}, signal),
    'backups.delete': (params, { signal }) => askLeader(site, 'backups.delete', params, signal),
    'backups.restoreClaim': async (params, call) =>
      restoreFromRepository(site, (await readRepository(site)).repository, params, call),
  });
}

async function askLeader<Name extends CallName<typeof leaderCalls>>(
  site: BackupContext,
  call: Name,
  params: CallParams<typeof leaderCalls, Name>,
  signal: AbortSignal,
): Promise<CallResult<typeof leaderCalls, Name>> {
  for (let second = 0; second < electionSeconds && !signal.aborted; second += 1) {
    requireQuorum(site);
    for (const { name } of site.members.known() ?? [])
      if (await leaderCalls.send(site, name, 'backups.leads', {}, signal).catch(() => false))
        return await leaderCalls.send(site, name, call, params, signal);
    await pause(site.clock, 1_000, signal);
  }
  throw new Error('No node makes backups at the moment: see "trivet addons".');
}
