/**
 * The leader's duties for the cluster, besides consensus. It stores the CA of a new cluster, updates the
 * roster, assigns the roles, and collects the reports of all members.
 */

import type { Empty, ValidParams } from '../admin/methods.ts';
import type { ApiKeysAnswer, AuthorityAnswer, ClusterStatus } from '../admin/protocol.ts';
import { everySecond } from '../base/every-second.ts';
import { clearTimeout, dateNow, monotonicNow, setTimeout } from '../base/host/time.ts';
import { statusForPreviousVersion } from '../base/previous-version.ts';
import type { Problem } from '../base/problems/problem.ts';
import { problemOf } from '../base/problems/problem.ts';
import { listedProblems } from '../base/problems/sentences.ts';
import { oldestProtocol } from '../base/protocol.ts';
import type { Store } from '../datastore/store.ts';
import { RpcError } from '../peers/rpc.ts';
import type { NodeId, RaftStatus } from '../raft/types.ts';
import { agreedTime } from './agreed-time.ts';
import { type CertificateAuthority, hashOfBundle, sealText } from './certificates/authority.ts';
import {
  describeAuthority,
  endOverlap,
  finishRotation,
  rotateAuthority,
  rotateIfDue,
} from './certificates/authority-rotation.ts';
import { type Duty, DutyRound } from './duty-round.ts';
import { closeInTime } from './enrolment/handler.ts';
import {
  advanceApiKeys,
  describeApiKeys,
  retireSigningKeys,
  rotateApiKeys,
} from './keys/api-key-rotation.ts';
import { makeApiKeys, proxyName } from './keys/api-keys.ts';
import { KubernetesDuty } from './kubernetes-version/version-duty.ts';
import type { MemberContext } from './member-context.ts';
import { readFeatures, switchFeaturesOn } from './members/features.ts';
import { Liveness } from './members/liveness.ts';
import { beginRemoval, finishRemovals } from './members/removal.ts';
import { type Report, type ReportAnswer, ReportBook, roleIn } from './members/reports.ts';
import { reinstateMembers, retireMember } from './members/retirement.ts';
import { RoleKeeper } from './members/role-keeper.ts';
import { RoleObserver } from './members/role-observer.ts';
import {
  authorityKey,
  authoritySealedKey,
  type RemovedMember,
  readRemoved,
  readTrustBundle,
} from './members/roster.ts';
import { RosterKeeper } from './members/roster-keeper.ts';
import { StatusObserver } from './members/status-observer.ts';
import { clusterProgress, foundingProgress } from './migration-records.ts';
import { RangesDuty } from './network/ranges-duty.ts';
import { overdueEventsDuty } from './overdue-events.ts';
import { readRecord } from './own-records.ts';
import { foundingEdition, keepMark, putMark, readEdition } from './previous-records.ts';
import { hearOwnSettings, partsFor, readSettings } from './settings.ts';
import { TeamDuty } from './team/team-duty.ts';
import { adoptKeys, foundingRecords } from './vouchers/handler.ts';
import type { OwnCharter } from './vouchers/proof.ts';

/** The time between two rounds after a change. It is short, so that a lost voter is replaced soon. */
const everyMilliseconds = 250;
/** When the roles and the cluster's own keys have not changed for this long, one round a second is enough. */
const restMilliseconds = 10_000;

export interface LeaderDutiesOptions {
  /** The founder's CA, until `authorityStored` is called. Otherwise null. */
  readonly authority: CertificateAuthority | null;
  /** The founder's charter, until `authorityStored` is called. Otherwise null. */
  readonly charter: OwnCharter | null;
  readonly authorityStored: () => void;
  readonly ownReport: () => Report;
  /** @param readReports returns the report of each member; null for one that is offline */
  readonly migrate: (readReports: () => readonly (Report | null)[]) => Promise<void>;
  readonly ownAddress: () => string;
  /** The datastore with the objects of the Kubernetes API. */
  readonly objects: Store;
  readonly problems: () => readonly Problem[];
}

export class LeaderDuties {
  readonly #context: MemberContext;
  readonly #options: LeaderDutiesOptions;
  readonly #book = new ReportBook();
  readonly #liveness: Liveness;
  readonly observer: RoleObserver;
  readonly #roster: RosterKeeper;
  readonly #roleKeeper: RoleKeeper;
  readonly #status: StatusObserver;
  readonly #ranges: RangesDuty;
  readonly release: KubernetesDuty;
  readonly team: TeamDuty;
  readonly #duties: DutyRound;
  /**
   * Assigns the roles, separately from the other duties. The other duties wait for writes, which never finish
   * if this leader's disk does not answer. Even then, this leader must be able to hand over its leadership.
   */
  readonly #roles: DutyRound;
  readonly #closed = new AbortController();
  readonly #stopSeconds: () => void;
  /** Undefined during a rest. */
  #nextRound: NodeJS.Timeout | undefined;
  #authority: CertificateAuthority | null;
  #busy = false;
  /** The values whose change ends a rest, and when they were first seen here. */
  #newest = { values: [] as readonly unknown[], seenMilliseconds: 0 };

  constructor(context: MemberContext, options: LeaderDutiesOptions) {
    this.#context = context;
    this.#options = options;
    this.#authority = options.authority;
    const { replica, identity, unreachableMilliseconds } = context;
    const timing = {
      tickMilliseconds: replica.tickMilliseconds,
      electionMilliseconds: () => replica.electionMilliseconds,
    };
    this.#liveness = new Liveness({ self: identity.id, unreachableMilliseconds, ...timing }, this.#book);
    this.observer = new RoleObserver(context, options.ownReport, this.#book, this.#liveness);
    this.#roster = new RosterKeeper(context, this.#book, options);
    this.#roleKeeper = new RoleKeeper(context, this.#book, this.observer);
    this.#status = new StatusObserver(context, {
      book: this.#book,
      liveness: this.#liveness,
      observer: this.observer,
      roster: () => this.#roster.members(),
    });
    const { ownReport, objects } = options;
    const sources = { context, book: this.#book, ownReport, objects };
    this.team = new TeamDuty(context, this.#book);
    this.release = new KubernetesDuty(sources);
    this.#ranges = new RangesDuty({ ...sources, beforeFirstStart: () => this.release.begin() });
    this.#duties = new DutyRound(this.#listDuties(), context.log);
    this.#roles = new DutyRound(
      [{ name: 'assign the roles', run: () => this.#roleKeeper.keep() }],
      context.log,
    );
    this.#stopSeconds = everySecond(() => {
      if (this.#nextRound === undefined) void this.#round();
    });
    replica.changes.listen(() => this.#endRestIfChanged(), this.#closed.signal);
    this.#endRestIfChanged();
  }

  close(): void {
    this.#closed.abort();
    this.#stopSeconds();
    clearTimeout(this.#nextRound);
    this.#duties.close();
    this.#roles.close();
  }

  /**
   * Takes a member's report.
   * @param address the host from which the member has connected, with the member's peer port
   */
  receive(id: NodeId, report: Report, address: string): ReportAnswer {
    const status = this.#context.replica.status();
    const leading = status.role === 'leader';
    if (leading) this.#book.receive(id, report, address, monotonicNow());
    if (report.clock !== undefined) this.#context.clock.catchUp(report.clock);
    if (leading && report.leaving) this.#roleKeeper.keep();
    return {
      leading,
      leader: status.leader,
      term: status.term,
      role: roleIn(status.configuration, id),
      settled: !status.changing,
      mayLeave: leading && report.leaving && this.mayLeave(id),
      // A follower names only the leader, which may have joined while the reporting node was away.
      members: this.#roster
        .members()
        .flatMap((member) =>
          leading || member.id === status.leader ? { id: member.id, address: member.address } : [],
        ),
      removed: [...this.#context.removed.denied.ids],
      bundleHash: this.#bundleHash(),
      clock: this.#context.clock.now(),
      features: [...readFeatures(this.#context.replica.machine.view)],
      settings: leading ? readSettings(this.#context.replica.machine.view).text : null,
      ...(leading && partsFor(this.#context.replica.machine.view, report)),
      edition: leading ? readEdition(this.#context.replica.machine.view) : undefined,
      ranges: this.#ranges.ranges,
      ...(leading ? this.#context.enrolmentKey.answer() : { enrolmentKey: null, enrolmentOpen: true }),
    };
  }

  #bundleHash(): string | null {
    const bundle = readTrustBundle(this.#context.replica.machine.view);
    return bundle === null ? null : hashOfBundle(bundle);
  }

  /** Carries out an operator's action on the CA. Runs on the leader. Throws `RpcError` or `StoreError`. */
  async authority({ action, overlapSeconds }: ValidParams<'ca'>): Promise<AuthorityAnswer> {
    this.#requireLeading();
    const own = this.#options.ownReport().authority;
    if (action === 'retire') await endOverlap(this.#context);
    if (action !== 'status') await finishRotation(this.#context, this.#book, own, { ignoresOverlap: true });
    if (action === 'rotate') await rotateAuthority(this.#context, overlapSeconds);
    return describeAuthority(this.#context, this.#book, own);
  }

  /**
   * Carries out an operator's action on the keys of the Kubernetes API. Runs on the leader. Throws `RpcError`
   * or `StoreError`.
   */
  async apiKeys({ action }: ValidParams<'api-keys'>): Promise<ApiKeysAnswer> {
    this.#requireLeading();
    if (action === 'rotate') await rotateApiKeys(this.#context, 'asked');
    if (action === 'retire') await retireSigningKeys(this.#context);
    return describeApiKeys(this.#context, this.#book);
  }

  /** Removes a node. Throws `StoreError`, or `RpcError`, for example if this node does not lead. */
  async remove(params: ValidParams<'node.remove'>): Promise<RemovedMember> {
    const status = this.#requireLeading();
    const now = monotonicNow();
    return beginRemoval(this.#context, params, (id) => this.#liveness.isOnline(id, status, now));
  }

  /** Retires a replaced node. Throws like `remove`. */
  async retire(params: { readonly id: string }): Promise<Empty> {
    const status = this.#requireLeading();
    const now = monotonicNow();
    await retireMember(
      this.#context,
      params,
      (id) => this.#book.isFresh(id, now) || this.#liveness.isOnline(id, status, now),
    );
    return {};
  }

  /**
   * Whether a node that wants to stop may stop now. It must wait only if its seat can still be handed over to
   * another node.
   */
  mayLeave(id: NodeId): boolean {
    const status = this.#context.replica.status();
    if (status.changing) return false;
    if (!status.configuration.voters.includes(id)) return true;
    const keepsSeat = this.observer.plan(status)?.voters.includes(id) ?? true;
    // A new leader does not know yet which standbys have caught up, so the plan may change.
    return keepsSeat && !(status.configuration.learners.length > 0 && this.#liveness.isNew(monotonicNow()));
  }

  /** The cluster's status as far as this node knows it. It is complete on the leader. */
  status(): ClusterStatus {
    const status = this.#status.status({
      ofNode: this.#options.problems(),
      ofLeader: () => [
        ...listedProblems('DutyFailing', 'Cluster', [...this.#duties.problems, ...this.#roles.problems]),
        ...listedProblems('RangesConflict', 'Cluster', this.#ranges.warnings()),
        ...this.release.warnings().map((text) => problemOf('KubernetesReleaseWaits', 'Cluster', text)),
      ],
    });
    const { migrated } = readRecord(this.#context.replica.machine.view, clusterProgress);
    const lowest = Math.min(
      Math.max(migrated, oldestProtocol),
      ...status.nodes.flatMap((node) => node.protocol ?? []),
    );
    return { ...status, protocol: lowest, ...statusForPreviousVersion };
  }

  #requireLeading(): RaftStatus {
    const status = this.#context.replica.status();
    if (status.role !== 'leader') throw new RpcError('notLeader', 'This node does not lead.');
    return status;
  }

  async #round(): Promise<void> {
    const { replica, removed } = this.#context;
    const status = replica.status();
    removed.learn(readRemoved(replica.machine.view).map(({ id }) => id));
    const leading = status.role === 'leader';
    if (leading) hearOwnSettings(this.#context);
    if (leading) this.#context.settings.hearEdition(readEdition(replica.machine.view));
    if (leading) this.#context.ranges.hear(this.#ranges.ranges);
    const ids = leading ? this.#roster.members().map((member) => member.id) : [];
    this.#liveness.update(ids, leading ? status : null, monotonicNow());
    // Forget reports and failures, because they would be stale when this node leads again.
    if (!leading) {
      this.#roleKeeper.follow(status);
      this.#book.clear();
      this.#duties.clear();
      this.#ranges.clear();
      this.#roles.clear();
    }
    if (!leading) return;
    // Only a leader stores the founder's CA, so a witness must do that before it hands the leadership on.
    if (this.#authority === null || !this.#context.isWitness) await this.#roles.run();
    if (this.#busy) return;
    this.#busy = true;
    await this.#duties.run();
    this.#busy = false;
  }

  /** Users' writes do not end a rest: no duty waits for them. */
  #endRestIfChanged(): void {
    const { replica } = this.#context;
    const { term, role, configuration } = replica.status();
    const values = [term, role, configuration, replica.machine.view.ownKeys.changes];
    if (values.every((value, index) => value === this.#newest.values[index])) return;
    this.#newest = { values, seenMilliseconds: monotonicNow() };
    this.#nextRound ??= setTimeout(() => this.#hurry(), everyMilliseconds / 2);
  }

  #hurry(): void {
    const isQuiet = monotonicNow() - this.#newest.seenMilliseconds > restMilliseconds;
    this.#nextRound = isQuiet ? undefined : setTimeout(() => this.#hurry(), everyMilliseconds);
    void this.#round();
  }

  /** The duties, in the order in which they run. */
  #listDuties(): readonly Duty[] {
    const context = this.#context;
    const { ownReport } = this.#options;
    return [
      { name: 'store the certificate authority', run: () => this.#storeAuthority() },
      { name: 'store the key of the enrolment secret', run: () => context.enrolmentKey.store() },
      { name: 'update the list of members', run: () => this.#roster.update() },
      { name: 'take retired machines back', run: () => reinstateMembers(context, this.#book) },
      { name: 'finish the removal of a node', run: () => finishRemovals(context) },
      { name: 'replace the certificate authority', run: () => rotateIfDue(context) },
      { name: 'store the time of the cluster clock', run: () => context.clock.keep() },
      { name: 'remove expired operators', run: () => this.team.expire() },
      { name: 'close the enrolment', run: () => closeInTime(context) },
      { name: 'store the trusted batches', run: () => adoptKeys(context) },
      { name: 'replace the keys of the Kubernetes API', run: () => advanceApiKeys(context, this.#book) },
      {
        name: 'give up the earlier certificate authority',
        run: () => finishRotation(context, this.#book, ownReport().authority),
      },
      { name: 'make the keys of the Kubernetes API', run: () => this.#makeApiKeys() },
      { name: 'switch features on', run: () => switchFeaturesOn(context, () => this.#reports()) },
      { name: 'store the mark of the previous release', run: () => keepMark(context, () => this.#reports()) },
      { name: 'delete overdue events', run: overdueEventsDuty(context.store, context.clock) },
      // These duties are the last, because they use the users' data, which can be in an external etcd that
      // does not answer.
      { name: 'migrate the stored data', run: () => this.#options.migrate(() => this.#reports()) },
      { name: 'choose the ranges of addresses', run: () => this.#ranges.run() },
      { name: 'switch the version of Kubernetes', run: () => this.release.run() },
    ];
  }

  /** The report of each member; null for one that is offline. */
  #reports(): readonly (Report | null)[] {
    const now = monotonicNow();
    return this.#roster.members().map(({ id }) => {
      if (id === this.#context.identity.id) return this.#options.ownReport();
      return this.#book.isFresh(id, now) ? (this.#book.get(id)?.report ?? null) : null;
    });
  }

  async #makeApiKeys(): Promise<void> {
    const { store, sealing, certificates, clusterId, replica } = this.#context;
    await makeApiKeys({
      store,
      view: replica.machine.view,
      sealingKey: sealing.key,
      nowMilliseconds: agreedTime([dateNow(), ...this.#book.wallClocks(monotonicNow()).values()]),
      makeProxyIdentity: () => certificates.run('createProxyIdentity', clusterId, proxyName),
    });
  }

  /**
   * Stores the CA of a new cluster in the datastore, with its key sealed. Only then may the founder delete
   * its own copy of the key.
   */
  async #storeAuthority(): Promise<void> {
    const sealingKey = this.#context.sealing.key;
    if (this.#authority === null || sealingKey === null) return;
    const { certificate, privateKey } = this.#authority;
    await this.#context.store.transact({
      compare: [{ target: 'modifyRevision', key: authorityKey, is: 0 }],
      success: [
        { operation: 'put', key: authorityKey, value: new Uint8Array(Buffer.from(certificate)) },
        {
          operation: 'put',
          key: authoritySealedKey,
          value: sealText(privateKey, sealingKey),
        },
        ...foundingEdition(this.#context.replica.machine.view),
        putMark,
        ...foundingProgress(this.#context.replica.machine.view),
        ...foundingRecords(this.#options.charter, this.#context.identity.id, sealingKey),
      ],
    });
    this.#authority = null;
    this.#options.authorityStored();
  }
}
