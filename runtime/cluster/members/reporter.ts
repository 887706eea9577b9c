/**
 * Reports a member's state to the leader once a second. From the answers, the member learns who leads and
 * which role it has.
 */

import type { NodeRole } from '../../admin/protocol.ts';
import { realClock } from '../../base/clock.ts';
import { everySecond } from '../../base/every-second.ts';
import { dateNow, monotonicNow, sleep } from '../../base/host/time.ts';
import { messageOf } from '../../base/message-of.ts';
import { reportForPreviousVersion } from '../../base/previous-version.ts';
import { protocol } from '../../base/protocol.ts';
import { repeat } from '../../base/repeat.ts';
import { version as trivetVersion } from '../../base/version.ts';
import { ownHosts } from '../../peers/own-hosts.ts';
import { RpcError } from '../../peers/rpc.ts';
import type { NodeId } from '../../raft/types.ts';
import { kubernetesFeature } from '../kubernetes-version/version-record.ts';
import type { MemberContext } from '../member-context.ts';
import { machineNetworks } from '../network/machine-networks.ts';
import { furtherParts } from '../settings-keeper.ts';
import { CutOffWatch } from './cut-off.ts';
import { knownFeatures } from './features.ts';
import { type Load, measureLoad } from './load.ts';
import { copyMessage, removedMessage } from './removal.ts';
import { maxNetworks, type Report, type ReportAnswer, reportAnswerSchema } from './reports.ts';
import { readRoster } from './roster.ts';

const everyMilliseconds = 1_000;
const measureMilliseconds = 5_000;
const answerMilliseconds = 2_000;
/** The leader must answer "spare" this many times in a row before the node deletes its data. */
const spareAnswers = 3;
/** Maximum number of characters of `problem` in a report. `sayLastWords` truncates a longer reason. */
const maxProblemCharacters = 500;
/**
 * Maximum number of addresses in a report. Further ones are left out. A machine can have more, because each
 * virtual interface of a container can have addresses.
 */
const maxHosts = 64;
/**
 * How long a node that must stop keeps trying to report the reason to a leader. This is long enough for a new
 * leader to be elected.
 */
const lastWordsMilliseconds = 5_000;
const lastWordsPauseMilliseconds = 100;

export class Reporter {
  readonly #context: MemberContext;
  readonly #cutOff = new CutOffWatch();
  readonly #stopAsking = everySecond(() => this.#askVoters());
  #leaderHint: NodeId | null = null;
  #role: NodeRole = 'spare';
  #spareCount = 0;
  #leaving = false;
  #asked = 0;
  readonly #closed = new AbortController();
  #isRemoved = false;
  #isCopy = false;
  #refusingMember: NodeId | null = null;
  #isEmptying = false;
  #bundleHash: string | null = null;
  #lastWords: string | null = null;
  #measured: {
    readonly at: number;
    readonly load: Load;
    readonly hosts: string[];
    readonly networks: string[];
  } | null = null;

  constructor(context: MemberContext) {
    this.#context = context;
    void repeat({ clock: realClock, signal: this.#closed.signal, everyMilliseconds }, () => this.#round());
  }

  /**
   * The leader according to Raft, or else the leader named in the answers to this node's reports. A spare
   * knows the leader only from these answers. The same is true of a node that lost its seat as a voter while
   * it was switched off, and has not noticed yet.
   */
  leader(): NodeId | null {
    return this.#context.replica.status().leader ?? this.#leaderHint;
  }

  report(): Report {
    const { identity, version, port, replica, failureDomain, weight } = this.#context;
    const appliedIndex = replica.machine.applied().index;
    const { load, hosts, networks } = this.#measure();
    const leaving = this.#leaving;
    const authority = this.#context.ownAuthority();
    const apiKeys = this.#context.knownApiKeys();
    const disk = replica.diskProblem;
    return {
      name: identity.name,
      version,
      trivet: trivetVersion,
      protocol,
      port,
      hosts,
      networks,
      appliedIndex,
      failureDomain,
      weight,
      ...(this.#context.isWitness && { isWitness: true }),
      leaving,
      load,
      authority,
      apiKeys,
      problem: this.#lastWords ?? disk?.text ?? null,
      ...(disk?.isFull && { isDiskFull: true }),
      stores: this.#lastWords === null && (disk?.stores ?? true),
      features: [...knownFeatures, kubernetesFeature],
      isOnTrial: this.#context.isOnTrial(),
      ...Object.fromEntries(furtherParts.map((part) => [part, this.#context.settings.digestOf(part)])),
      operators: this.#context.settings.now.base.operators,
      ...reportForPreviousVersion,
      wallClock: dateNow(),
      clock: this.#context.clock.now(),
    };
  }

  /**
   * Returns the load, addresses and networks of this machine. They are measured only every few seconds,
   * because a measurement takes more processor time than the rest of a report.
   */
  #measure(): { readonly load: Load; readonly hosts: string[]; readonly networks: string[] } {
    const at = monotonicNow();
    if (this.#measured === null || at - this.#measured.at >= measureMilliseconds) {
      const load = measureLoad(this.#context.replica.syncMilliseconds);
      this.#measured = {
        at,
        load,
        hosts: ownHosts().slice(0, maxHosts),
        networks: machineNetworks().slice(0, maxNetworks),
      };
    }
    return this.#measured;
  }

  /** Whether this node was removed from the cluster, so that the other members refuse its key. */
  get isRemoved(): boolean {
    const { removed, identity } = this.#context;
    return this.#isRemoved || removed.denied.has(identity.id);
  }

  /** Whether the other members refuse this node because another machine has the same identity. */
  get isCopy(): boolean {
    return this.#isCopy;
  }

  /** The member that has last refused this node's certificate as expired; null after an accepted report. */
  get refusingMember(): NodeId | null {
    return this.#refusingMember;
  }

  /** For a new certificate. No accepted report may follow, because a leader sends none. */
  forgetRefusal(): void {
    this.#refusingMember = null;
  }

  /** The hash of the present CAs, from the leader's last answer. */
  get bundleHash(): string | null {
    return this.#bundleHash;
  }

  /** From now on, the reports say that this node is about to stop. */
  leave(): void {
    this.#leaving = true;
  }

  /**
   * Tells the leader why this node stops, so that every node can show the reason. If there is no leader, asks
   * the other members until one of them leads, but only for a limited time. Never rejects.
   */
  async sayLastWords(reason: string): Promise<void> {
    this.#lastWords = reason.slice(0, maxProblemCharacters);
    const until = monotonicNow() + lastWordsMilliseconds;
    while (monotonicNow() < until) {
      const target = this.#target();
      if (target === null || (await this.#reportTo(target))?.leading === true) return;
      await sleep(lastWordsPauseMilliseconds);
    }
  }

  /** Reports at once. Returns true if the leader answers that this node may stop now. */
  async asksToLeave(): Promise<boolean> {
    const answer = await this.#reportTo(this.#target());
    return answer?.leading === true && answer.mayLeave;
  }

  close(): void {
    this.#closed.abort();
    this.#stopAsking();
  }

  /** The leader that other voters follow, while this node does not reach it; otherwise null. */
  unreachedLeader(): NodeId | null {
    const { replica } = this.#context;
    if (replica.status().leader !== null) return null;
    return this.#cutOff.unreachedLeader(replica.electionMilliseconds, monotonicNow());
  }

  /** Runs beside the rounds, which spend most of their time waiting for an unreachable leader. */
  #askVoters(): void {
    const { replica } = this.#context;
    const { id, leader, configuration } = replica.status();
    if (leader !== null) this.#cutOff.clear();
    if (leader !== null || replica.hasStopped || this.isRemoved || this.#isCopy) return;
    const ask = async (voter: NodeId) => this.#cutOff.hear(await this.#send(voter), monotonicNow());
    void Promise.allSettled(configuration.voters.filter((voter) => voter !== id).map(ask));
  }

  async #round(): Promise<void> {
    const { replica, addresses, identity } = this.#context;
    // Leave out this node's own address, so that the address book of a cluster's only member stays empty.
    // `startAgainBlank` then knows that no other node has a copy of the data.
    const others = readRoster(replica.machine.view).filter((member) => member.id !== identity.id);
    for (const member of others) addresses.learn(member.id, member.address);
    // A node that restarts quickly can be taken for its own copy. Its election shows that this is over.
    if (replica.status().role === 'leader') this.#isCopy = false;
    else await this.#reportTo(this.#target());
    // Do not wait for the write. If the disk hangs, the next reports must still go out to tell the leader.
    void addresses.save();
  }

  /**
   * The node that gets the next report: the leader if it is known. Otherwise each other member in turn, until
   * one of them names the leader.
   */
  #target(): NodeId | null {
    const { addresses, identity, removed } = this.#context;
    const known = this.leader();
    if (known !== null && known !== identity.id) return known;
    const others = [...new Set(addresses.book.entries().map(({ id }) => id))]
      .filter((id) => id !== identity.id && !removed.denied.has(id))
      .sort();
    this.#asked += 1;
    return others[this.#asked % Math.max(1, others.length)] ?? null;
  }

  async #reportTo(target: NodeId | null): Promise<ReportAnswer | null> {
    if (target === null) return null;
    try {
      const parsed = await this.#send(target);
      this.#isCopy = false;
      this.#refusingMember = null;
      this.#learn(target, parsed);
      return parsed;
    } catch (error) {
      if (error instanceof RpcError) this.#noteRefusal(target, error.code);
      if (this.#leaderHint === target) this.#leaderHint = null;
      return null;
    }
  }

  async #send(to: NodeId): Promise<ReportAnswer> {
    const answer = await this.#context.rpc.request(to, 'cluster.report', this.report(), answerMilliseconds);
    return reportAnswerSchema.parse(answer);
  }

  #noteRefusal(from: NodeId, code: string): void {
    const { log, clusterName } = this.#context;
    // The old CA is kept until every member has a certificate from the new CA. So if the others have switched
    // to a CA that this node does not know, this node is no longer a member.
    if ((code === 'removed' || code === 'otherAuthority') && !this.#isRemoved) {
      log.error(removedMessage(clusterName));
      this.#isRemoved = true;
    }
    if (code === 'expired') this.#refusingMember = from;
    if (code === 'copy' && !this.#isCopy) {
      log.error(copyMessage(clusterName));
      this.#isCopy = true;
    }
  }

  #learn(from: NodeId, answer: ReportAnswer): void {
    const { addresses, identity, replica, log, removed } = this.#context;
    this.#leaderHint = answer.leading ? from : answer.leader;
    for (const { id, address } of answer.members)
      if (id !== identity.id) addresses.learn(id, address, 'leader');
    if (!answer.leading) return;
    this.#cutOff.clear();
    removed.learn(answer.removed);
    this.#bundleHash = answer.bundleHash;
    this.#context.clock.hear(answer.clock);
    if (answer.settings !== null) this.#context.settings.hear(answer.settings);
    for (const part of furtherParts)
      if (answer[part] !== undefined) this.#context.settings.hear(answer[part], part);
    if (answer.edition !== undefined) this.#context.settings.hearEdition(answer.edition);
    if (answer.ranges !== undefined) this.#context.ranges.hear(answer.ranges);
    this.#context.enrolmentKey.hear(answer.enrolmentKey, answer.enrolmentOpen);

    if (answer.role !== this.#role) log.info({ role: answer.role }, 'this node has a new role');
    this.#role = answer.role;
    // Do not count the answer "spare" if the leader's term is lower than this node's: a stale leader may not
    // know this node's new role.
    const isSpare = answer.role === 'spare' && answer.settled && answer.term >= replica.status().term;
    this.#spareCount = isSpare ? this.#spareCount + 1 : 0;
    if (this.#spareCount < spareAnswers) return;
    this.#context.sealing.confirmSpare();
    if (replica.machine.applied().index > 0) void this.#deleteData();
  }

  /**
   * Deletes this node's data. The reports continue meanwhile, because a disk that does not answer can delay
   * the deletion for ever.
   */
  async #deleteData(): Promise<void> {
    const { log, replica } = this.#context;
    if (this.#isEmptying) return;
    this.#isEmptying = true;
    log.info('this node is a spare now, and deletes its data');
    try {
      await replica.becomeBlank();
    } catch (error) {
      log.warn({ reason: messageOf(error) }, 'the data of this spare cannot be deleted yet');
    }
    this.#isEmptying = false;
  }
}
