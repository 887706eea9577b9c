/** Collects what this node knows about its cluster and its members, for `trivet status`. */
import type { ClusterStatus, NodeStatus } from '../../admin/protocol.ts';
import { derived } from '../../base/derived.ts';
import { dateNow, monotonicNow } from '../../base/host/time.ts';
import { previousVersion, protocolOfReport } from '../../base/previous-version.ts';
import { type Problem, problemIf, problemOf, reportedBy } from '../../base/problems/problem.ts';
import { oldestProtocol } from '../../base/protocol.ts';
import { version } from '../../base/version.ts';
import type { LogIndex, NodeId, RaftStatus } from '../../raft/types.ts';
import { agreedTime, clockWarning } from '../agreed-time.ts';
import { authorityWarning, endOf } from '../certificates/authority-end.ts';
import { readApplicants } from '../enrolment/records.ts';
import type { MemberContext } from '../member-context.ts';
import { requiredProtocol } from '../previous-records.ts';
import { isOutdated, readFeatures } from './features.ts';
import type { Liveness } from './liveness.ts';
import { type ReportBook, roleIn } from './reports.ts';
import type { RoleObserver } from './role-observer.ts';
import { type Member, readRemoving, readTrustBundle } from './roster.ts';
import { composeStatus } from './status.ts';

export interface StatusSources {
  readonly book: ReportBook;
  readonly liveness: Liveness;
  readonly observer: RoleObserver;
  readonly roster: () => readonly Member[];
}

export interface OwnProblems {
  readonly ofNode: readonly Problem[];
  /** Returns the problems of the leader's duties. Called only if this node leads. */
  readonly ofLeader: () => readonly Problem[];
}

export class StatusObserver {
  readonly #context: MemberContext;
  readonly #book: ReportBook;
  readonly #liveness: Liveness;
  readonly #observer: RoleObserver;
  readonly #roster: () => readonly Member[];
  readonly #authorityEnd = derived(
    () => [readTrustBundle(this.#context.replica.machine.view)],
    (bundle) => (bundle === null ? Number.POSITIVE_INFINITY : endOf(bundle)),
  );

  constructor(context: MemberContext, { book, liveness, observer, roster }: StatusSources) {
    this.#context = context;
    this.#book = book;
    this.#liveness = liveness;
    this.#observer = observer;
    this.#roster = roster;
  }

  /** The cluster's status as far as this node knows it. It is complete on the leader. */
  status(own: OwnProblems): ClusterStatus {
    const { replica, clusterName, clusterId, identity, settings } = this.#context;
    const status = replica.status();
    const clocks = this.#wallClocks(status);
    const time = clocks.size === 0 ? null : agreedTime([...clocks.values()]);
    return composeStatus({
      clusterName,
      clusterId,
      self: { id: identity.id, name: identity.name },
      leader: status.leader,
      revision: replica.machine.view.number('revision'),
      nodes: this.#roster().map((member) => this.#describe(member, status)),
      roles: settings.now.roles,
      expect: this.#context.expect,
      mayVote: this.#observer.candidates().length,
      time,
      features: readFeatures(replica.machine.view),
      problems: [
        ...own.ofNode.map((one) => reportedBy(identity.name, one)),
        ...(status.role === 'leader' ? [...own.ofLeader(), ...this.#memberProblems()] : []),
        ...this.#membershipProblems(),
        ...witnessProblems({ members: this.#roster(), voters: settings.now.roles.voters }),
        ...(time === null ? [] : this.#clockProblems(time, clocks)),
        ...problemIf(
          'AuthorityExpires',
          'Cluster',
          time !== null && authorityWarning(this.#authorityEnd(), time),
        ),
      ],
    });
  }

  /** The wall clocks of the members, on the leader. Empty on other nodes. */
  #wallClocks(status: RaftStatus): ReadonlyMap<NodeId, number> {
    if (status.role !== 'leader') return new Map();
    const others = this.#book.wallClocks(monotonicNow());
    return new Map([...others, [this.#context.identity.id, dateNow()]]);
  }

  #clockProblems(time: number, clocks: ReadonlyMap<NodeId, number>): readonly Problem[] {
    return this.#roster().flatMap(({ id, name }) => {
      const own = clocks.get(id);
      return own === undefined ? [] : problemIf('WrongClock', `Node ${name}`, clockWarning(name, time, own));
    });
  }

  /**
   * The problems that the other members have reported. Those of the leader itself are in `OwnProblems`.
   */
  #memberProblems(): readonly Problem[] {
    const features = readFeatures(this.#context.replica.machine.view);
    return this.#roster().flatMap(({ id, name }) => {
      const report = this.#observer.reportOf(id);
      if (id === this.#context.identity.id || report === null) return [];
      const step = protocolOfReport(report) < oldestProtocol ? `${previousVersion} first` : version;
      const outdated = `${name} runs a version of Trivet that is too old for this cluster: it holds no data and gets no pods until it is updated. Update it to Trivet ${step}.`;
      return [
        ...problemIf('MemberUnfit', `Node ${name}`, report.problem && `${name}: ${report.problem}`),
        ...problemIf(
          'MemberOutdated',
          `Node ${name}`,
          isOutdated(features, report, requiredProtocol(this.#context.replica.machine.view)) && outdated,
        ),
      ];
    });
  }

  #membershipProblems(): readonly Problem[] {
    const { view } = this.#context.replica.machine;
    return [
      ...readRemoving(view).map(({ name }) =>
        problemOf(
          'MemberLeaving',
          `Node ${name}`,
          `${name} is being removed: it stays a member until its seat has been handed over.`,
        ),
      ),
      ...readApplicants(view)
        .filter(({ approved }) => !approved)
        .map(({ id, name, address }) =>
          problemOf(
            'ApprovalNeeded',
            `Applicant ${id}`,
            `${name} (${id}) at ${address} knows the enrolment secret and wants to join, but needs your approval: trivet nodes approve ${id}, or trivet nodes refuse ${id}.`,
          ),
        ),
    ];
  }

  #describe(member: Member, status: RaftStatus): NodeStatus {
    const isSelf = member.id === this.#context.identity.id;
    const leading = status.role === 'leader';
    const report = this.#observer.reportOf(member.id);
    const { appliedIndex: applied = 0, hosts = [] } = report ?? {};
    return {
      id: member.id,
      name: member.name,
      address: member.address,
      hosts,
      role: roleIn(status.configuration, member.id),
      // Only the leader gets reports from all members. Another node is sure only of itself and of the leader
      // that it knows.
      online: leading
        ? this.#liveness.isOnline(member.id, status, monotonicNow())
        : isSelf || member.id === status.leader,
      ...(leading && this.#liveness.isAwaited(member.id, status, monotonicNow()) && { isAwaited: true }),
      ...(leading && this.#liveness.isJoining(member.id, monotonicNow()) && { isJoining: true }),
      problem: report?.problem ?? null,
      stores: report?.stores ?? true,
      ...(report?.isDiskFull && { isDiskFull: true }),
      appliedIndex: applied,
      lag: Math.max(0, (status.commit as LogIndex) - applied),
      version: member.version,
      ...(report?.trivet !== undefined && { trivet: report.trivet }),
      ...(report !== null && { protocol: protocolOfReport(report) }),
      failureDomain: member.failureDomain,
      weight: member.weight,
      ...(this.#observer.isWitness(member.id) && { isWitness: true }),
    };
  }
}

interface WitnessSite {
  readonly members: readonly Pick<Member, 'name' | 'isWitness' | 'spareOnly'>[];
  /** The setting `roles.voters`. */
  readonly voters: number;
}

/** Finds witnesses that do not do what their owner expects. */
export function witnessProblems({ members, voters }: WitnessSite): readonly Problem[] {
  const witnesses = members.filter(({ isWitness }) => isWitness);
  if (witnesses.length === 0) return [];
  const names = witnesses.map(({ name }) => name).join(', ');
  const ofCluster = (text: string) => [problemOf('WitnessMisplaced', 'Cluster', text)];
  if (witnesses.length === members.length)
    return ofCluster(
      `No pod can run, because every member is a witness: ${names}. Add machines without node.witness.`,
    );
  if (voters === 1)
    return ofCluster('A witness is of no use with one voter. For three: trivet config set roles.voters 3');
  if (witnesses.length > voters / 2)
    return ofCluster(
      `${names} are witnesses, but ${voters} voters need at most ${(voters - 1) / 2}. Remove node.witness from a machine that can run pods, and restart it.`,
    );
  return witnesses
    .filter(({ spareOnly }) => spareOnly)
    .map(({ name }) =>
      problemOf(
        'WitnessMisplaced',
        `Node ${name}`,
        `The witness ${name} never votes, because it has joined with a token for spares. Remove it, reset it, and join with an ordinary token.`,
      ),
    );
}
