/**
 * The core thread. On every node, it handles the node's identity, the peer port, discovery and cluster
 * formation. On a member, it also runs everything in `member-node.ts`. A blank node becomes a member without
 * a restart.
 */

import type { ClusterStatus, Formation } from '../../admin/protocol.ts';
import { AdminRefusal } from '../../admin/server.ts';
import { makeDirectoryDurably } from '../../base/files/durable.ts';
import { clearInterval, setInterval } from '../../base/host/time.ts';
import type { Log } from '../../base/logging/log.ts';
import type { Problem } from '../../base/problems/problem.ts';
import { thisNode } from '../../base/problems/problem.ts';
import { listedProblems } from '../../base/problems/sentences.ts';
import { version } from '../../base/version.ts';
import { type DataDirectoryLock, lockDataDirectory } from '../../cluster/data-directory-lock.ts';
import { startDiscovery } from '../../cluster/discovery/discovery.ts';
import type { HintSource } from '../../cluster/discovery/hints.ts';
import type { EnrolAnswer } from '../../cluster/enrolment/enrolment.ts';
import type { Forming } from '../../cluster/forming/forming.ts';
import type { Identity } from '../../cluster/identity.ts';
import type { Membership } from '../../cluster/members/membership.ts';
import { composeBlankStatus } from '../../cluster/members/status.ts';
import type { ConfigInForce } from '../../config/cluster-settings.ts';
import { DamagedError } from '../../datastore/recovery.ts';
import { type Store, StoreError } from '../../datastore/store.ts';
import type { StoreCore } from '../../datastore/store-core.ts';
import type { PeerPort } from '../../peers/listener.ts';
import { type Credentials, fingerprintOf } from '../../peers/trust.ts';
import { startAgainBlank } from '../damaged-data.ts';
import { MemberNode } from '../member/member-node.ts';
import type { MemberRequests } from '../member/member-requests.ts';
import { RefusalLog } from '../member/refusal-log.ts';
import { Upkeep } from '../member/upkeep.ts';
import type { FromCore } from './core-protocol.ts';
import { CoreState } from './core-state.ts';
import { openExternalStore } from './data-store.ts';
import type { MainAsker } from './main-asker.ts';
import { OperatorAccess } from './operator-access.ts';
import { readMembership } from './read-membership.ts';
import { servePeerPort } from './serve-peer-port.ts';
import { startForming } from './start-forming.ts';
import { StatusText } from './status-text.ts';
import { Succession } from './succession.ts';

const statusTextMilliseconds = 2_000;

/** The objects that are opened before the core exists. */
interface Opened {
  readonly lock: DataDirectoryLock;
  readonly main: MainAsker;
  readonly externalStore: Store | null;
  readonly send: (message: FromCore) => void;
}

export class Core {
  readonly #node: CoreState;
  readonly #operators: OperatorAccess;
  readonly #fingerprint: string;
  readonly #lock: DataDirectoryLock;
  readonly #refusals: RefusalLog;
  readonly #main: MainAsker;
  readonly #externalStore: Store | null;
  readonly #send: (message: FromCore) => void;
  #peerPort!: PeerPort;
  #forming!: Forming;
  #discovery: HintSource | null = null;
  readonly #statusText = new StatusText((text) => this.#send({ type: 'statusText', text }));
  #statusTimer: NodeJS.Timeout | undefined;
  /** Whether the cluster has stored the key that is derived from the enrolment secret. */
  #isSecretKept = false;
  #toldEnrolled = false;
  readonly #succession: Succession;
  readonly upkeep: Upkeep;

  /** Starts a node. Rejects with an error whose message is for a person. */
  static async start(
    config: ConfigInForce,
    log: Log,
    { send, main }: { readonly send: (message: FromCore) => void; readonly main: MainAsker },
    fail: (error: unknown) => void,
  ): Promise<Core> {
    makeDirectoryDurably(config.dataDirectory);
    const lock = lockDataDirectory(config.dataDirectory);
    try {
      const core = new Core(
        config,
        log,
        { lock, main, send, externalStore: await openExternalStore(config) },
        fail,
      );
      await core.#open();
      core.#serve();
      return core;
    } catch (error) {
      throw error instanceof DamagedError ? startAgainBlank(config.dataDirectory, error) : error;
    }
  }

  #serve(): void {
    this.#statusTimer = setInterval(() => this.#tellStatus(), statusTextMilliseconds);
    this.#send({ type: 'ready' });
  }

  private constructor(config: ConfigInForce, log: Log, opened: Opened, fail: (error: unknown) => void) {
    this.#node = new CoreState(config, log, fail);
    this.#succession = new Succession(this.#node);
    this.#operators = new OperatorAccess(this.#node, {
      status: () => this.#main.askStatus(),
      certificate: async (params) => this.requests().operatorCertificate(params),
    });
    this.#fingerprint = fingerprintOf(this.#node.identity.publicKey);
    this.#lock = opened.lock;
    this.#main = opened.main;
    this.#refusals = new RefusalLog(log);
    this.#externalStore = opened.externalStore;
    this.#send = opened.send;
    this.upkeep = new Upkeep(this.#node, () => this.#operators.team);
  }

  get identity(): Identity {
    return this.#node.identity;
  }

  get certificates(): CoreState['certificates'] {
    return this.#node.certificates;
  }

  /** Throws `AdminRefusal` if the node is not a member yet, and has no external datastore. */
  store(): Store {
    const store = this.#externalStore ?? this.#node.member?.store;
    if (store) return store;
    throw new AdminRefusal('notMember', this.#whyNoStore());
  }

  /** Throws `StoreError` if the node is not a member yet. */
  storeCore(): StoreCore {
    if (this.#node.member !== null) return this.#node.member.storeCore;
    throw new StoreError('unavailable', this.#whyNoStore());
  }

  #whyNoStore(): string {
    return `This node is not a member of a cluster yet, so it has no datastore. ${this.reason()}`;
  }

  /**
   * Returns why this node is not a member yet. This includes problems of discovery, which may be the cause.
   */
  reason(): string {
    return [this.#forming.reason, ...(this.#discovery?.problems() ?? [])].join(' ');
  }

  formation(): Formation {
    const isMember = this.#node.member !== null;
    return { isMember, reason: isMember ? '' : this.reason(), isRefused: this.#forming.isRefused };
  }

  /** Throws `AdminRefusal` if the node is not a member yet. */
  requests(): MemberRequests {
    if (this.#node.member !== null) return this.#node.member.requests;
    const text = `This node is not a member of a cluster yet, so it does not know any other nodes. ${this.reason()}`;
    throw new AdminRefusal('notMember', text);
  }

  async status(): Promise<ClusterStatus> {
    const { config, identity } = this.#node;
    const status = this.#node.member
      ? await this.#node.member.requests.status()
      : composeBlankStatus(config.cluster.name, identity, this.reason(), this.#problems());
    return { ...status, self: { ...status.self, fingerprint: this.#fingerprint } };
  }

  async stop(): Promise<void> {
    clearInterval(this.#statusTimer);
    this.#discovery?.close();
    this.#forming.close();
    await this.#externalStore?.close();
    await this.#node.member?.close();
    await this.#node.certificates.close();
    this.#peerPort.close();
    this.#lock.release();
  }

  async #open(): Promise<void> {
    const { log, identity } = this.#node;
    const membership = await readMembership(this.#node);
    this.#peerPort = await servePeerPort({
      node: this.#node,
      forming: () => this.#forming,
      operators: this.#operators.listener,
      refusals: this.#refusals,
    });
    log.info(
      { id: identity.id, name: identity.name, version, port: this.#peerPort.port },
      'node agent started',
    );
    if (membership) await this.#becomeMember(membership, []);
    else
      this.#operators
        .showIdentity(this.#peerPort)
        .catch((error: unknown) =>
          log.warn(`operators cannot ask this machine before it is a member: ${String(error)}`),
        );
    this.#forming = startForming(this.#node, {
      clusterId: membership?.credentials.clusterId ?? null,
      port: this.#peerPort,
      succession: this.#succession,
      becomeMember: (joined, members) => this.#becomeMember(joined, members),
    });
    this.#startDiscovery();
  }

  async #becomeMember(membership: Membership, members: EnrolAnswer['members']): Promise<void> {
    const { candidates, certificates, config, fail, identity, keys, log } = this.#node;
    this.#node.isOpeningMember = true;
    this.#node.member = await MemberNode.open({
      config,
      identity,
      membership,
      members,
      port: this.#peerPort.port,
      log,
      certificates,
      secretKeys: config.cluster.secret === undefined ? null : keys,
      onSecretKept: () => {
        this.#isSecretKept = true;
      },
      candidates,
      onSearching: (searching) => this.#discovery?.setEager(searching),
      problems: () => this.#problems(),
      onRenewed: (credentials) => this.#setCredentials(credentials),
      onApiKeys: (keys) => this.#send({ type: 'apiKeys', keys }),
      onRanges: (ranges) => this.#send({ type: 'ranges', ranges }),
      externalStore: this.#externalStore,
      onSettings: (inForce) => {
        this.#operators.update(inForce.team, inForce.cluster.address);
        this.#send({ type: 'settings', config: inForce });
      },
      onFatal: (message) => fail(new Error(message)),
    });
    this.#setCredentials(membership.credentials);
    this.#node.isOpeningMember = false;
    log.info(
      { cluster: config.cluster.name, clusterId: membership.credentials.clusterId },
      'this node is a member',
    );
  }

  #setCredentials(credentials: Credentials): void {
    const { clusterId, nodeId, privateKey, certificate, caCertificate } = credentials;
    // `credentials` has getters, which are lost on the way to another thread: copy the values.
    const plain = { clusterId, nodeId, privateKey, certificate, caCertificate };
    this.#send({ type: 'credentials', credentials: plain });
    this.#node.authorities = caCertificate;
    this.#peerPort.setCredentials(credentials);
  }

  #startDiscovery(): void {
    const { config, identity, log } = this.#node;
    const own = { id: identity.id, clusterName: config.cluster.name, port: this.#peerPort.port };
    this.#discovery = startDiscovery(config, own, log, (hint) => this.#forming.addCandidate(hint));
  }

  #problems(): readonly Problem[] {
    // A member needs discovery only while it has no leader, so report problems of discovery only then.
    const lost = this.#node.member !== null && this.#node.member.leader() === null;
    const problems = lost ? (this.#discovery?.problems() ?? []) : [];
    return [
      ...this.#forming.problems(),
      ...listedProblems('ConnectionRefused', thisNode, this.#refusals.warnings()),
      ...listedProblems('DiscoveryFailing', thisNode, problems),
    ];
  }

  #tellStatus(): void {
    this.#succession.tick();
    this.#operators.listener.review();
    this.#tellEnrolled();
    this.#statusText.refresh(this.#node.member, () => this.reason());
  }

  /**
   * Reports that the secret or token is no longer needed. A token is used up by the enrolment. The secret is
   * needed until the cluster has stored the key that is derived from it.
   */
  #tellEnrolled(): void {
    const isDone =
      this.#node.member !== null && (this.#isSecretKept || this.#node.config.cluster.token !== undefined);
    if (isDone && !this.#toldEnrolled) this.#send({ type: 'enrolled' });
    this.#toldEnrolled ||= isDone;
  }
}
