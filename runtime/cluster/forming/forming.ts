/**
 * Makes a blank machine a member of a cluster. The machine greets the other machines that discovery finds.
 * Then it joins a cluster, starts one, or promises another machine not to start one (`formation.ts` decides).
 * A member still greets other machines from time to time, so that it notices another cluster of the same
 * name.
 */

import { clearTimeout, monotonicNow, setTimeout } from '../../base/host/time.ts';
import { plainAddress } from '../../base/ip-address.ts';
import type { Log } from '../../base/logging/log.ts';
import { messageOf } from '../../base/message-of.ts';
import type { Problem } from '../../base/problems/problem.ts';
import { problemOf } from '../../base/problems/problem.ts';
import { protocol } from '../../base/protocol.ts';
import { within } from '../../base/within.ts';
import { DialError } from '../../peers/dial.ts';
import { type Endpoint, formatEndpoint } from '../../peers/endpoint.ts';
import { RpcError } from '../../peers/rpc.ts';
import type { SecretKeys } from '../../peers/secret.ts';
import { caHashOf } from '../../peers/token.ts';
import { splitBundle } from '../../peers/trust.ts';
import type { NodeId } from '../../raft/types.ts';
import type { CertificateThread } from '../certificates/thread.ts';
import type { Candidate, Candidates } from '../discovery/candidates.ts';
import { chooseGreetings } from '../discovery/choose-greetings.ts';
import type { Hint } from '../discovery/hints.ts';
import {
  type EnrolAnswer,
  EnrolmentLinks,
  type Hello,
  helloSchema,
  promiseSchema,
} from '../enrolment/enrolment.ts';
import { readMachineSerial } from '../enrolment/machine-serial.ts';
import { Strangers } from '../enrolment/strangers.ts';
import type { AskForUpdate } from '../enrolment/update-exchange.ts';
import type { Identity } from '../identity.ts';
import type { Membership } from '../members/membership.ts';
import { PeerTable } from '../members/peer-table.ts';
import type { VoucherGuard } from '../vouchers/guard.ts';
import type { Charter } from '../vouchers/proof.ts';
import { decideFormation, decidePromise } from './formation.ts';
import { enrolledMembership, foundCluster } from './founding.ts';

export interface FormingOptions {
  readonly clusterName: string;
  readonly expect: number;
  /** False if all discovery is switched off. Then it is useless to listen for an existing cluster. */
  readonly discovers: boolean;
  /** Why this machine must not start a cluster, as full sentences; null if it is allowed to. */
  readonly objection: string | null;
  /** Checks vouchers. null if this machine has a token, because the token already names the cluster's CA. */
  readonly guard: VoucherGuard | null;
  readonly identity: Identity;
  readonly version: string;
  readonly port: () => number;
  /**
   * The keys with which this node authenticates to other machines; null on a member that does not have them
   * at the moment. A new object means new keys.
   */
  readonly keys: () => SecretKeys | null;
  /** The hash of the CA that the token names; null if this machine has the secret instead. */
  readonly pinnedCa: string | null;
  readonly certificates: CertificateThread;
  readonly log: Log;
  /** The endpoints where other machines may listen, from discovery. */
  readonly candidates: Candidates;
  /**
   * Called when the node has become a member. `members` are the first members that it knows, with their
   * addresses.
   */
  readonly onMember: (membership: Membership, members: EnrolAnswer['members']) => Promise<void>;
  /**
   * Runs before each attempt to join, and must not reject. `isWaiting` postpones the attempt. `text` says
   * what the machine waits for, or why it has not got the cluster's version.
   */
  readonly updateFirst: (
    members: readonly AskForUpdate[],
  ) => Promise<{ readonly isWaiting: boolean; readonly text: string }>;
  /** The ids of clusters that this node's cluster has replaced. */
  readonly predecessors: () => readonly string[];
  /** The charter of this node's cluster; null on a blank node. */
  readonly charter: () => Charter | null;
  /** Called when a machine that knows the secret claims that its cluster has replaced this node's cluster. */
  readonly onSuperseded: (successor: string, charter: Charter | null) => void;
}

const greetMilliseconds = 1_000;
const calmGreetMilliseconds = 10_000;
/**
 * If a round has learned something new, the next round begins after this short pause, because more changes
 * often follow at once.
 */
const newsMilliseconds = 50;
const answerMilliseconds = 500;
const listenMilliseconds = 3_000;
/**
 * A promise is kept for this long after the candidate's last message, and longer if the candidate is slow.
 */
const promiseMilliseconds = 15_000;
const promisePatience = 4;
const complainMilliseconds = 60_000;
/** Error codes for a decision of the whole cluster: every other member would answer the same. */
const decided = new Set(['pending', 'removed', 'token', 'voucher', 'protocol']);

export class Forming {
  readonly #options: FormingOptions;
  #isJoining = false;
  #links: { readonly keys: SecretKeys; readonly links: EnrolmentLinks } | null = null;
  readonly #peers = new PeerTable();
  readonly #greeting = new Set<string>();
  readonly #triedAt = new Map<string, number>();
  readonly #complaints = new Map<string, number>();
  readonly #strangers = new Strangers();
  readonly #otherClusters = new Map<string, { readonly name: string; readonly at: number }>();
  readonly #startedAt = monotonicNow();
  #clusterId: string | null;
  #promise: { readonly to: NodeId; readonly at: number } | null = null;
  #reason = 'Looking for other nodes.';
  #updateText = '';
  #timer: NodeJS.Timeout | undefined;
  #inRound = false;
  /** Whether the cluster has refused this machine. The machine continues to ask. */
  #refused = false;
  #news = false;
  #closed = false;

  constructor(options: FormingOptions, clusterId: string | null) {
    this.#options = options;
    this.#clusterId = clusterId;
    void this.#round();
  }

  /** Sentences for the operator: why this node is not a member yet, and what to do. */
  get reason(): string {
    return this.#reason;
  }

  /** Whether the cluster has refused this machine. The machine continues to ask. */
  get isRefused(): boolean {
    return this.#refused && this.#clusterId === null;
  }

  /**
   * Whether a request to join is under way. Members may then dial this node before it has its certificate.
   */
  get isJoining(): boolean {
    return this.#isJoining;
  }

  /** Reports other clusters of this name that were heard lately. */
  problems(): readonly Problem[] {
    const now = monotonicNow();
    return [...this.#otherClusters]
      .filter(([, { at }]) => now - at < 3 * calmGreetMilliseconds)
      .map(([id, { name }]) =>
        problemOf(
          'SecondCluster',
          `Cluster ${id}`,
          `Another cluster of the same name and secret is here (${id}, seen at ${name}): the two are not merged. Rename one (cluster.name), or wipe its nodes to let them join this one.`,
        ),
      );
  }

  /** Adds a machine that discovery has found or that an operator has named. */
  addCandidate(hint: Hint): void {
    if (this.#options.candidates.offer(hint, monotonicNow()) && this.#clusterId === null) this.#wake();
  }

  /**
   * Answers a machine that has authenticated with the enrolment secret. Returns null for methods that only
   * members answer.
   */
  serve(method: string, params: Record<string, unknown>, remoteAddress: string): unknown {
    if (method === 'hello') return this.#answerHello(helloSchema.parse(params), plainAddress(remoteAddress));
    if (method === 'promise') return this.#answerPromise(promiseSchema.parse(params).candidate);
    return null;
  }

  close(): void {
    this.#closed = true;
    clearTimeout(this.#timer);
    this.#links?.links.close();
  }

  /** Runs one round at a time. After a round with news, the next one follows after `newsMilliseconds`. */
  async #round(): Promise<void> {
    if (this.#closed || this.#inRound) return;
    this.#inRound = true;
    this.#news = false;
    clearTimeout(this.#timer);
    const own = this.#hello();
    const greetings = this.#chooseGreetings().map(({ key, endpoint }) => this.#greet(key, endpoint, own));
    // Do not wait long for machines that are off. A late answer still counts in a later round.
    await within(answerMilliseconds, Promise.all(greetings));
    if (this.#clusterId === null && !this.#closed) {
      await this.#advance().catch((error: unknown) => {
        const message = messageOf(error);
        const isDecided = error instanceof RpcError && decided.has(error.code);
        this.#refused = isDecided;
        const reason = isDecided ? message : `Joining failed and is tried again: ${message}`;
        this.#setReason(`${this.#updateText} ${reason}`.trimStart());
      });
    }
    this.#inRound = false;
    if (this.#closed) return;
    const calm = this.#clusterId === null ? greetMilliseconds : calmGreetMilliseconds;
    this.#timer = setTimeout(() => void this.#round(), this.#news ? newsMilliseconds : calm);
  }

  /** Throws if this node does not have the keys of the enrolment secret at the moment. */
  #linksNow(): EnrolmentLinks {
    const keys = this.#options.keys();
    if (keys === null) throw new Error('This node does not know the enrolment secret at the moment.');
    if (this.#links?.keys === keys) return this.#links.links;
    this.#links?.links.close();
    const links = new EnrolmentLinks(keys);
    this.#links = { keys, links };
    return links;
  }

  #wake(): void {
    this.#news = true;
    if (this.#inRound) return;
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => void this.#round(), newsMilliseconds);
  }

  #hello(): Hello {
    const { identity, port } = this.#options;
    const blanks = this.#peers.fresh(monotonicNow()).filter((peer) => peer.clusterId === null);
    return {
      id: identity.id,
      name: identity.name,
      port: port(),
      clusterId: this.#clusterId,
      blanks: blanks.map((peer) => peer.id),
      predecessors: [...this.#options.predecessors()],
      proof: this.#clusterId === null ? (this.#options.guard?.proof ?? null) : null,
      charter: this.#options.charter(),
    };
  }

  #chooseGreetings(): readonly Candidate[] {
    const now = monotonicNow();
    const candidates = this.#options.candidates.current(now);
    const known = new Set(candidates.map(({ key }) => key));
    for (const key of this.#triedAt.keys()) if (!known.has(key)) this.#triedAt.delete(key);
    const fresh = new Map(this.#peers.fresh(now).map(({ id, endpoint }) => [id, formatEndpoint(endpoint)]));
    const chosen = chooseGreetings({
      candidates,
      answeredAt: (id) => fresh.get(id) ?? null,
      triedAt: this.#triedAt,
    });
    for (const { key } of chosen) this.#triedAt.set(key, now);
    return chosen;
  }

  async #greet(key: string, endpoint: Endpoint, own: Hello): Promise<void> {
    if (this.#greeting.has(key)) return;
    this.#greeting.add(key);
    try {
      this.#hear(await this.#linksNow().hello(endpoint, own), endpoint);
    } catch (error) {
      this.#complain(key, error);
    }
    this.#greeting.delete(key);
  }

  #hear(hello: Hello, endpoint: Endpoint): void {
    if (hello.id === this.#options.identity.id) return;
    const now = monotonicNow();
    const objection = this.#options.guard?.objectTo(hello) ?? null;
    this.#strangers.hear(hello, formatEndpoint(endpoint), objection, now);
    if (objection !== null) this.#peers.forget(hello.id);
    else if (this.#peers.hear({ ...hello, endpoint }, now) && this.#clusterId === null) this.#wake();
    const isOther =
      hello.clusterId !== null && this.#clusterId !== null && hello.clusterId !== this.#clusterId;
    if (!isOther || hello.clusterId === null) return;
    if (objection === null && this.#clusterId !== null && hello.predecessors.includes(this.#clusterId))
      this.#options.onSuperseded(hello.clusterId, hello.charter);
    if (!this.#otherClusters.has(hello.clusterId)) {
      this.#options.log.warn(
        { cluster: hello.clusterId, at: formatEndpoint(endpoint) },
        'another cluster of this name is here; the two are not merged',
      );
    }
    this.#otherClusters.set(hello.clusterId, { name: `${hello.name} ${formatEndpoint(endpoint)}`, at: now });
  }

  /**
   * Reports a wrong secret to the operator, once a minute for each endpoint. Other failures are ignored,
   * because a machine may be off.
   */
  #complain(key: string, error: unknown): void {
    if (!(error instanceof DialError) || error.code !== 'wrongSecret') return;
    const now = monotonicNow();
    if (now - (this.#complaints.get(key) ?? Number.NEGATIVE_INFINITY) < complainMilliseconds) return;
    for (const [old, at] of this.#complaints)
      if (now - at >= complainMilliseconds) this.#complaints.delete(old);
    this.#complaints.set(key, now);
    this.#options.log.error(
      { peer: key },
      'refused: this peer has another enrolment secret; give both the same cluster.secret, or different cluster names',
    );
  }

  #answerHello(hello: Hello, address: string): Hello {
    const endpoint = { host: address, port: hello.port };
    this.addCandidate({ endpoint, id: hello.id, origin: 'proved' });
    this.#hear(hello, endpoint);
    if (this.#promise?.to === hello.id) this.#promise = { to: hello.id, at: monotonicNow() };
    return this.#hello();
  }

  #answerPromise(candidate: NodeId): { granted: boolean; reason?: string } {
    if (this.#clusterId !== null)
      return { granted: false, reason: 'this node is a member of a cluster already' };
    const now = monotonicNow();
    const standing = this.#promise && this.#promiseStands(now) ? this.#promise.to : null;
    const { identity, guard } = this.#options;
    const peers = this.#peers.fresh(now);
    const answer = decidePromise(identity.id, candidate, standing, peers, guard?.demands ?? false);
    if (answer.granted) this.#promise = { to: candidate, at: now };
    return answer;
  }

  async #advance(): Promise<void> {
    const now = monotonicNow();
    const peers = this.#peers.fresh(now);
    const decision = decideFormation({
      self: this.#options.identity.id,
      expect: this.#options.expect,
      objection: this.#options.guard?.objection ?? this.#options.objection,
      listenedEnough: !this.#options.discovers || now - this.#startedAt >= listenMilliseconds,
      peers,
    });
    switch (decision.kind) {
      case 'wait':
        this.#setReason([decision.reason, ...this.#strangers.sentences(now)].join(' '));
        break;
      case 'join':
        if (await this.#awaitsUpdate(decision.members)) break;
        this.#isJoining = true;
        await this.#join(decision.members).finally(() => {
          this.#isJoining = false;
        });
        break;
      case 'found':
        if (this.#promiseStands(now))
          this.#setReason('Waiting for another node, which is about to start the cluster.');
        else await this.#found(decision.others);
        break;
    }
  }

  #promiseStands(now: number): boolean {
    if (this.#promise === null) return false;
    const { to, at } = this.#promise;
    return now - at < Math.max(promiseMilliseconds, promisePatience * this.#peers.patience(to));
  }

  #setReason(reason: string): void {
    if (reason !== this.#reason) this.#options.log.info(reason);
    this.#reason = reason;
  }

  /** How this machine describes itself when it asks for an update, or to be enrolled. */
  #application() {
    const { identity, guard } = this.#options;
    return {
      publicKey: identity.publicKey,
      serial: readMachineSerial(),
      proof: guard?.proof ?? null,
      protocol,
    };
  }

  #endpointOf(id: NodeId): Endpoint | null {
    return this.#peers.fresh(monotonicNow()).find((peer) => peer.id === id)?.endpoint ?? null;
  }

  async #awaitsUpdate(members: readonly NodeId[]): Promise<boolean> {
    const own = this.#application();
    const asks = members
      .flatMap((member) => this.#endpointOf(member) ?? [])
      .map(
        (endpoint): AskForUpdate =>
          async (wish) =>
            this.#linksNow().update(endpoint, { ...own, ...wish }),
      );
    const { isWaiting, text } = await this.#options.updateFirst(asks);
    this.#updateText = text;
    if (isWaiting) {
      this.#refused = false;
      this.#setReason(text);
    }
    return isWaiting || this.#closed;
  }

  async #join(members: readonly NodeId[]): Promise<void> {
    const { identity, version, port, onMember, pinnedCa, guard } = this.#options;
    let failure: unknown = new Error('no member is reachable');
    for (const member of members) {
      const endpoint = this.#endpointOf(member);
      if (endpoint === null) continue;
      if (!this.#refused) this.#setReason(`Joining through ${formatEndpoint(endpoint)}.`);
      try {
        // Send only the port. The member sees the address from which this machine connects, and that address
        // is more reliable than the addresses that this machine sees on its own interfaces.
        const address = `:${port()}`;
        const answer = await this.#linksNow().enrol(endpoint, {
          ...this.#application(),
          name: identity.name,
          address,
          version,
        });
        const authorities = splitBundle(answer.caCertificate).map(caHashOf);
        if (pinnedCa !== null && !authorities.includes(pinnedCa))
          throw new RpcError('token', 'The cluster that answers did not make this token.');
        const objection = guard?.objectToAnswer(answer) ?? null;
        if (objection !== null)
          throw new Error(`the cluster at ${formatEndpoint(endpoint)} is not joined: it ${objection}.`);
        this.#clusterId = answer.clusterId;
        await onMember(enrolledMembership(identity, answer), [
          ...answer.members,
          { id: member, address: formatEndpoint(endpoint) },
        ]);
        return;
      } catch (error) {
        // Do not ask the other members if the whole cluster has decided, because they would answer the same.
        if (error instanceof RpcError && decided.has(error.code)) throw error;
        failure = error;
      }
    }
    throw failure;
  }

  /** Starts the cluster if enough others have promised not to start one. */
  async #found(others: readonly NodeId[]): Promise<void> {
    const { identity, clusterName, expect, certificates, onMember, log, guard } = this.#options;
    const answers = await Promise.all(others.map((id) => this.#askPromise(id)));
    const granted = answers.filter((answer) => answer).length;
    if (granted < expect - 1) {
      this.#setReason(
        `Waiting until ${expect - 1 - granted} more node(s) agree that this node starts the cluster.`,
      );
      return;
    }
    const membership = await foundCluster(clusterName, identity, guard?.voucher ?? null, certificates);
    const { clusterId } = membership.credentials;
    log.info({ cluster: clusterName, clusterId }, 'starting the cluster');
    await onMember(membership, []);
    this.#clusterId = clusterId;
    // Greet at once, because the other machines are waiting to hear about the new cluster.
    this.#wake();
  }

  async #askPromise(id: NodeId): Promise<boolean> {
    const endpoint = this.#endpointOf(id);
    if (endpoint === null) return false;
    try {
      return (await this.#linksNow().promise(endpoint, this.#options.identity.id)).granted;
    } catch {
      return false;
    }
  }
}
