/**
 * Starts the addon `fleet`. One node reports for the site, and applies its configuration. Every node runs its
 * own requests, and reports by itself while it reaches no quorum.
 */

import path from 'node:path';
import { readBootId } from '../../base/boot-id.ts';
import { timeOf } from '../../base/clock.ts';
import { readDiskSpace } from '../../base/files/disk-space.ts';
import { fleetMarks } from '../../base/previous-version.ts';
import type { ProblemCode } from '../../base/problems/catalogue.ts';
import type { Problem } from '../../base/problems/problem.ts';
import { headed, problemOf } from '../../base/problems/problem.ts';
import { repeat } from '../../base/repeat.ts';
import { addonSettings } from '../../config/addons/list.ts';
import { jsonAnswer } from '../../kubernetes/apiserver/http/plain-answers.ts';
import { perform } from '../../kubernetes/client/writes.ts';
import { Economy } from '../bucket/economy.ts';
import type {
  CleanUpContext,
  ComponentContext,
  RunningComponent,
  Term,
  UsableComponents,
} from '../component.ts';
import { awaitFirstStart, holdRef, readFirstStart } from '../first-start.ts';
import { fleetInventory, inventoryRef } from '../manifests/apply/inventory.ts';
import { readListProblems } from '../manifests/read/source-status.ts';
import { removeTrial } from '../manifests/state/stored-trial.ts';
import { openTrialSites, type TrialSite } from '../manifests/trial/trial-site.ts';
import { Delays } from '../problems/delays.ts';
import { followWorkloads } from '../problems/follow-workloads.ts';
import { readStatuses } from '../problems/read-statuses.ts';
import { awaitOffers } from '../volumes/disks/await-offers.ts';
import type { FirstStart } from './first-start/first-start.ts';
import { backupsOf } from './format/backups.ts';
import { ImageKeeper } from './images/image-keeper.ts';
import { ConfigurationFollower } from './orders/follow-configuration.ts';
import { acceptedRef, keyRef, readRecord, recordRef } from './own-objects.ts';
import { type MachineStatus, observeCluster, observeMachines } from './reports/observe-site.ts';
import { readRemoteAccess } from './reports/remote-access.ts';
import { Reporter } from './reports/reporter.ts';
import { RequestPoller } from './requests/request-poller.ts';
import { RequestRunner } from './requests/request-runner.ts';
import { type SiteAccess, SiteIdentity } from './site-identity.ts';

/** How often a node looks for changes in the site. */
const roundSeconds = 20;
/** The same while an operator works with the site. Polls follow each other before their connection closes. */
const quickSeconds = { requests: 2, reports: 4 };
/** A node without a quorum waits this number of rounds, so that an election or a start is not reported. */
const patientRounds = 3;

/** The inventory's name becomes the field manager of the applied objects. */
export const userAgent = `${fleetInventory}/1`;

export async function start(
  context: ComponentContext,
): Promise<RunningComponent & UsableComponents['fleet']> {
  const { client } = context;
  const identity = new SiteIdentity(context);
  await identity.refresh();
  const sites = openTrialSites(context);
  const node = new FleetNode(context, identity);
  return {
    backups: () => identity.site && backupsOf(identity.site.key),
    lead: (term) => node.lead(term, sites.of(term)),
    pages: { fleet: async () => jsonAnswer(200, await node.status()) },
    calls: node.calls(),
    waitsFor: () => identity.waitsFor(),
    details: () => [...node.details(), ...identity.details()],
    problems: () => [...node.problems(), ...(node.images?.problems() ?? []), ...sites.problems()],
    clusterProblems: async () => [
      ...((await node.firstStart?.problems()) ?? []),
      ...(await readRecord(client)).problems.map((text, index) =>
        problemOf('FleetSettingRefused', `Setting ${index + 1}`, text),
      ),
      ...(await readListProblems(client, fleetInventory, 'fleet', 'the fleet’s manifests')),
    ],
    stop: (reason) => (reason === 'disabled' ? identity.erase() : undefined),
  };
}

export async function cleanUp({ client, deleteData }: CleanUpContext) {
  // Without the addon, the application starts.
  await perform(client, { kind: 'remove', ref: holdRef });
  if (deleteData) await removeTrial(client, fleetInventory);
  for (const ref of deleteData ? [keyRef, acceptedRef, recordRef, inventoryRef(fleetInventory)] : [])
    await perform(client, { kind: 'remove', ref });
}

class FleetNode {
  /** Null until this node leads. */
  images: ImageKeeper | null = null;
  /** Null unless the site is blank. */
  firstStart: FirstStart | null = null;
  readonly #context: ComponentContext;
  readonly #identity: SiteIdentity;
  readonly #reporter: Reporter;
  readonly #requests: RequestRunner;
  readonly #polls: RequestPoller;
  readonly #intervalSeconds = () => addonSettings(this.#context.config(), 'fleet').intervalSeconds;
  #term: { readonly signal: AbortSignal; readonly follower: ConfigurationFollower } | null = null;
  #roundsAlone = 0;

  constructor(context: ComponentContext, identity: SiteIdentity) {
    const { clock, signal } = context;
    const { dataDirectory, admin } = context.config();
    const { clusterId, nodeId: machineId } = context.credentials();
    const file = path.join(dataDirectory, 'fleet-request.json');
    this.#context = context;
    this.#identity = identity;
    this.#reporter = new Reporter(clock, this.#intervalSeconds);
    this.#requests = new RequestRunner({
      ...context,
      file,
      socket: admin.socket,
      bootId: readBootId(),
      clusterId,
      machineId,
      hasQuorum: () => context.serving.obstacle === null,
      firstStart: () => this.firstStart,
    });
    this.#polls = new RequestPoller(context, this.#requests, this.#intervalSeconds);
    void this.#repeat(signal, () => identity.refresh());
    void this.#followFirstStart();
    this.#repeatAsSite(signal, (site) => identity.follow(site));
    this.#repeatAsSite(
      signal,
      (site) => this.#polls.step(site, this.#term?.signal.aborted === false, this.firstStart !== null),
      quickSeconds.requests,
    );
    this.#repeatAsSite(signal, (site) => this.#reportAlone(site));
  }

  lead(term: Term, trialSite: TrialSite): void {
    const { client, signal } = term;
    const { socket } = this.#context.config().admin;
    const openSite = async () => (await this.#context.use('images')).site;
    this.images = new ImageKeeper({ ...term, openSite, intervalSeconds: this.#intervalSeconds });
    const follower = new ConfigurationFollower({
      ...term,
      images: this.images,
      socket,
      site: trialSite,
      ready: awaitFirstStart(this.#context, signal).then(() => awaitOffers(this.#context, term)),
      intervalSeconds: this.#intervalSeconds,
    });
    const readWorkloads = followWorkloads(term);
    const delays = new Delays(term.clock);
    this.#term = { signal, follower };
    this.#repeatAsSite(signal, (site) => follower.step(site, this.#polls.isQuick));
    this.#repeatAsSite(
      signal,
      async (site) => {
        const statuses = await readStatuses(
          { ...this.#context, status: () => this.status() },
          'fleet/status',
        );
        const workloads = readWorkloads();
        // Only the leader of the datastore knows which machines are offline. Before the workloads are listed,
        // a broken site would look healthy.
        if (statuses.own.time === null || workloads === null) return;
        const state = await observeCluster(
          client,
          await observeMachines(this.#context, statuses, { workloads, delays }),
        );
        if (!signal.aborted) await this.#reporter.offer(site, state, this.#identity.readers);
      },
      quickSeconds.reports,
    );
  }

  calls() {
    return this.#polls.calls(() => this.#identity.site);
  }

  async status(): Promise<MachineStatus> {
    const { sizeBytes, freeBytes } = readDiskSpace(this.#context.config().dataDirectory);
    return {
      ...(await this.#context.status()),
      keys: this.#identity.keyState(),
      disk: { sizeBytes, freeBytes },
      request: this.#requests.outcomes[0] ?? null,
      requests: this.#requests.outcomes,
      unreadRequest: this.#requests.unread,
      ...fleetMarks.machine,
      remoteAccess: await readRemoteAccess(this.#context.config()),
    };
  }

  details(): readonly string[] {
    const { sent } = this.#reporter;
    if (this.#term?.signal.aborted !== false || sent === null) return [];
    return [`${this.#context.nodeName()} sent the last report at ${timeOf(sent.time)}`];
  }

  /** Returns only the first problem, because a bucket that is down causes all of them. */
  problems(): readonly Problem[] {
    const follower = this.#term?.signal.aborted === false ? this.#term.follower : null;
    const { problem } = this.#reporter;
    if (problem !== null && (follower !== null || this.#roundsAlone > 0))
      return [ofBucket('ReportNotSent', `The site cannot send its report. Reason: ${problem}`)];
    if (follower?.problem)
      return [
        ofBucket('OrdersNotRead', `The fleet’s settings and manifests stay as they are. ${follower.problem}`),
      ];
    return this.#polls.problem === null
      ? []
      : [ofBucket('OrdersNotRead', `The fleet’s requests cannot be read. ${this.#polls.problem}`)];
  }

  async #followFirstStart(): Promise<void> {
    const { client, signal } = this.#context;
    const started = new AbortController();
    const loop = {
      ...this.#context,
      signal: AbortSignal.any([signal, started.signal]),
      everyMilliseconds: 1_000,
    };
    await repeat({ ...loop, failure: 'the first start of the site is not decided yet' }, async () => {
      if (this.firstStart === null && (await readFirstStart(client)) === 'started') return started.abort();
      const { FirstStart } = await import('./first-start/first-start.ts');
      this.firstStart ??= new FirstStart(this.#context, this.#identity, this.#reporter);
      if (await this.firstStart.step(this.#term?.signal.aborted === false)) started.abort();
    });
    this.firstStart = null;
  }

  async #reportAlone(site: SiteAccess): Promise<void> {
    this.#roundsAlone = this.#context.members.known() === null ? this.#roundsAlone + 1 : 0;
    if (this.#roundsAlone <= patientRounds) return;
    const state = await observeMachines(this.#context, { own: await this.status(), others: [] });
    await this.#reporter.offer(site, state, this.#identity.readers);
  }

  #repeatAsSite(signal: AbortSignal, round: (site: SiteAccess) => Promise<void>, quick?: number): void {
    void this.#repeat(
      signal,
      async () => {
        const { site } = this.#identity;
        if (site === null) return;
        site.bucket.economy ??= new Economy(this.#context.clock);
        await round(site);
      },
      quick,
    );
  }

  async #repeat(signal: AbortSignal, round: () => Promise<void>, quick = roundSeconds): Promise<void> {
    const { clock, log } = this.#context;
    const everyMilliseconds = () => {
      const period =
        Math.min(this.#polls.isQuick || this.firstStart ? quick : roundSeconds, this.#intervalSeconds() / 3) *
        1_000;
      // All loops wake together, so that their polls share a connection. A timer can fire slightly early.
      return period + 50 - ((clock.now() + 50) % period);
    };
    const failure = 'the addon fleet will try again';
    await repeat({ clock, log, signal, everyMilliseconds, failure }, round);
  }
}

function ofBucket(code: ProblemCode, text: string): Problem {
  return problemOf(code, 'Addon fleet', { ...headed(text), isOfUplink: true });
}
