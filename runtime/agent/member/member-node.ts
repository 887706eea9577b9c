/**
 * Assembles a node that is a member of a cluster: the replica and the datastore, connections to the other
 * members, reports to the leader, and the leader's duties.
 */

import type { ClusterStatus } from '../../admin/protocol.ts';
import { BackgroundFiles } from '../../base/files/background-files.ts';
import { makeDirectoryDurably } from '../../base/files/durable.ts';
import type { Problem } from '../../base/problems/problem.ts';
import { problemIf, problemOf, thisNode } from '../../base/problems/problem.ts';
import { version } from '../../base/version.ts';
import { openAddressKeeper } from '../../cluster/address-keeper.ts';
import { RenewableCredentials } from '../../cluster/certificates/renewable-credentials.ts';
import { Renewer } from '../../cluster/certificates/renewer.ts';
import { PeerFinder } from '../../cluster/discovery/peer-finder.ts';
import { findTokenKey } from '../../cluster/enrolment/tokens.ts';
import { ApiKeyKeeper, type ApiKeys, apiKeysKey } from '../../cluster/keys/api-keys.ts';
import { LeaderDuties } from '../../cluster/leader-duties.ts';
import type { MemberContext } from '../../cluster/member-context.ts';
import { forgetAuthorityKey, saveRenewal } from '../../cluster/members/membership.ts';
import { openRemovedKeeper } from '../../cluster/members/removed-keeper.ts';
import { Reporter } from '../../cluster/members/reporter.ts';
import { roleIn } from '../../cluster/members/reports.ts';
import { readMember, readRoster } from '../../cluster/members/roster.ts';
import type { Charter } from '../../cluster/vouchers/proof.ts';
import { readCharter } from '../../cluster/vouchers/records.ts';
import { filesWithBallast } from '../../datastore/ballast.ts';
import { realDependencies } from '../../datastore/clock.ts';
import { readDiskBudget } from '../../datastore/free-space.ts';
import { Replica } from '../../datastore/replica.ts';
import { ReplicatedCore } from '../../datastore/replicated-core.ts';
import { shipSnapshot } from '../../datastore/snapshots.ts';
import { StateFiles, storagePaths } from '../../datastore/state-files.ts';
import type { StateView } from '../../datastore/state-machine/reading.ts';
import { StorageThread } from '../../datastore/storage-thread.ts';
import type { Store, StoreMember } from '../../datastore/store.ts';
import type { StoreCore } from '../../datastore/store-core.ts';
import { migrateCluster } from '../../migrations/migrate-cluster.ts';
import { type Copy, InstanceGuard } from '../../peers/instances.ts';
import { RaftLinks } from '../../peers/raft-links.ts';
import { RpcLinks } from '../../peers/rpc-links.ts';
import type { SecretKeys } from '../../peers/secret.ts';
import type { NodeId } from '../../raft/types.ts';
import { type LogEnd, planRecovery, type RecoveryPlan } from '../administration/recovery-plan.ts';
import { startWorker } from '../core/start-worker.ts';
import { handOver } from './hand-over.ts';
import { type MemberParts, openMemberContext } from './member-context.ts';
import { MemberListener } from './member-listener.ts';
import type { MemberNodeOptions } from './member-options.ts';
import { logEndOf, MemberRequests } from './member-requests.ts';
import { OwnAddress } from './own-address.ts';

const snapshotRequestMilliseconds = 30_000;
const statusMilliseconds = 3_000;

export class MemberNode {
  readonly #options: MemberNodeOptions;
  readonly #context: MemberContext;
  readonly #parts: MemberParts;
  readonly #reporter: Reporter;
  readonly #duties: LeaderDuties;

  readonly #renewer: Renewer;
  readonly #apiKeys: ApiKeyKeeper;
  readonly #finder: PeerFinder;
  /** Accepts connections from other members. */
  readonly listener: MemberListener;
  /** Answers requests to the cluster that arrive at this node. */
  readonly requests: MemberRequests;

  /** Opens the node's storage and takes part in the cluster. Throws the errors of `Replica.open`. */
  static async open(options: MemberNodeOptions): Promise<MemberNode> {
    const { config, identity, membership, members, log } = options;
    const paths = storagePaths(config.dataDirectory);
    makeDirectoryDurably(paths.snapshots);
    const files = new BackgroundFiles();
    const addresses = openAddressKeeper(config.dataDirectory, files);
    for (const { id, address } of members) if (id !== identity.id) addresses.learn(id, address);
    await addresses.save();
    const removed = openRemovedKeeper(config.dataDirectory, files);
    const gate = { denied: removed.denied, instances: new InstanceGuard() };
    const credentials = new RenewableCredentials(membership.credentials);
    const rpc = new RpcLinks(credentials, addresses.book, gate);
    const raftLinks = new RaftLinks(credentials, addresses.book, gate);
    const storage = new StorageThread(() => startWorker({ role: 'storage' }));
    let core: ReplicatedCore | null = null;
    const budget = readDiskBudget(config.dataDirectory);
    const replica = await Replica.open({
      ...config.datastore,
      id: identity.id,
      dependencies: realDependencies,
      logStorage: {
        directory: paths.log,
        segmentBytes: budget.segmentBytes,
        files: filesWithBallast(paths.snapshots),
      },
      keepBytes: budget.logBytes,
      state: new StateFiles(paths, storage, budget),
      founder: membership.authority !== null,
      log,
      send: (message) => raftLinks.send(message),
      shipSnapshot: (made, to) =>
        shipSnapshot(made, (method, params) => rpc.request(to, method, params, snapshotRequestMilliseconds)),
      onApplied: () => core?.stateChanged(),
      onFatal: (message) => void node.end(message),
    });
    const network = {
      leader: (): NodeId | null => node.leader(),
      request: rpc.request.bind(rpc),
      explainUnavailable: (): string => {
        const { leader, reason } = node.localStatus();
        // Use `reason` only if there is no leader. With a leader, `reason` explains something else: why the
        // cluster would not survive the loss of a node.
        const text =
          'The cluster did not answer in time, because its nodes or their network are busy: try again.';
        return leader === null ? (reason ?? text) : text;
      },
      clusterId: () => membership.credentials.clusterId,
      members: () => storeMembers(replica),
    };
    const { spaceLimitBytes, keepRevisions, historySeconds } = config.datastore;
    core = new ReplicatedCore(replica, network, {
      ...realDependencies,
      version,
      spaceLimitBytes: Math.min(spaceLimitBytes, budget.databaseBytes),
      keepRevisions,
      historySeconds,
      log: (message) => log.warn(message),
    });
    const parts = { replica, core, rpc, addresses, removed, gate, credentials, raftLinks, storage, files };
    const node: MemberNode = new MemberNode(options, parts);
    return node;
  }

  private constructor(options: MemberNodeOptions, parts: MemberParts) {
    const { config, membership, port, log } = options;
    const { core, gate, credentials } = parts;
    this.#options = options;
    this.#parts = parts;
    const context = openMemberContext(options, parts, () => this.#apiKeys.digest);
    this.#context = context;
    const ownAddress = new OwnAddress(config.peers.address, port);
    const lifetimeSeconds = (): number => context.settings.now.cluster.certificateHours * 3600;
    this.#apiKeys = new ApiKeyKeeper(context);
    this.#finder = new PeerFinder({
      credentials,
      book: parts.addresses.book,
      log,
      instance: gate.instances.own,
      candidates: options.candidates,
      floatingHost: () => context.settings.now.cluster.address,
      onEager: options.onSearching,
    });
    this.#reporter = new Reporter(context);
    this.#renewer = new Renewer({
      context,
      credentials,
      lifetimeSeconds,
      leader: () => this.leader(),
      onRenewed: () => {
        this.#reporter.forgetRefusal();
        options.onRenewed(credentials);
      },
      toldBundleHash: () => this.#reporter.bundleHash,
      refusingMember: () => this.#reporter.refusingMember,
      save: (renewed) => saveRenewal(parts.files, config.dataDirectory, renewed),
    });
    const objects = options.externalStore ?? context.store;
    this.#duties = new LeaderDuties(context, {
      authority: membership.authority,
      charter: membership.charter,
      authorityStored: () => forgetAuthorityKey(config.dataDirectory),
      ownReport: () => this.#reporter.report(),
      ownAddress: () => ownAddress.current(),
      objects,
      migrate: (readReports) => migrateCluster(context, objects, readReports),
      problems: () => this.#problems(),
    });
    this.requests = new MemberRequests({
      apiKeys: () => this.#apiKeys.open(),
      context,
      core,
      reporter: this.#reporter,
      duties: this.#duties,
    });
    this.listener = new MemberListener({
      context,
      gate,
      lifetimeSeconds,
      ownAddress,
      serve: this.requests.serve.bind(this.requests),
    });
    this.#apiKeys.start(() => this.leader(), options.onApiKeys);
  }

  get storeCore(): StoreCore {
    return this.#parts.core;
  }

  get store(): Store {
    return this.#context.store;
  }

  get clusterId(): string {
    return this.#context.clusterId;
  }

  get view(): StateView {
    return this.#context.replica.machine.view;
  }

  /** Null if this node does not know the keys. */
  get apiKeys(): ApiKeys | null {
    return this.#apiKeys.latest;
  }

  leader(): NodeId | null {
    return this.#reporter.leader();
  }

  /**
   * Decides whether this node may continue without the others. It asks the other nodes for the last entries
   * of their logs.
   */
  async recoveryPlan(): Promise<RecoveryPlan> {
    const { identity, clusterName, clusterId, replica, rpc } = this.#context;
    const { configuration, leader } = replica.status();
    const others = readRoster(this.view).filter(({ id }) => id !== identity.id);
    const known = await Promise.all(
      others.map(async ({ id, name }) => {
        const answer = await rpc.request(id, 'cluster.logEnd', {}, statusMilliseconds).catch(() => null);
        return { name, role: roleIn(configuration, id), log: answer as LogEnd | null };
      }),
    );
    const leaderName = others.find(({ id }) => id === leader)?.name ?? leader;
    const log = logEndOf(replica);
    return planRecovery({
      clusterName,
      clusterId,
      role: roleIn(configuration, identity.id),
      leader: leaderName,
      others: known,
      log,
      knowsApiKeys: this.apiKeys !== null || this.view.get(apiKeysKey) === null,
    });
  }

  /** The status that this node knows without asking the leader. */
  localStatus(): ClusterStatus {
    return this.#duties.status();
  }

  /** Returns the charter. Machines of a factory's batch use it to recognize their cluster. */
  charter(): Charter | null {
    return readCharter(this.view) ?? this.#options.membership.charter?.charter ?? null;
  }

  /** Returns the pre-shared key of a token; null if this node does not know it. */
  tokenKey(identity: string): Buffer | null {
    return findTokenKey(this.view, this.#context.sealing.key, identity);
  }

  /**
   * The keys with which this member and a machine with the enrolment secret recognize each other; null while
   * this member does not know them.
   */
  get enrolmentKeys(): SecretKeys | null {
    return this.#context.enrolmentKey.keys;
  }

  /** Whether the address book contains the node, perhaps with an outdated address. */
  isPeer(id: NodeId): boolean {
    return this.#context.addresses.book.has(id);
  }

  get isRemoved(): boolean {
    return this.#reporter.isRemoved;
  }

  /**
   * Called if this node cannot continue. First closes the Raft connections, so that the others elect a new
   * leader if this node was the leader. Then tells the leader the reason, because nobody can ask this node
   * afterwards.
   */
  async end(message: string): Promise<void> {
    this.#parts.raftLinks.close();
    await this.#reporter.sayLastWords(message);
    this.#options.onFatal(message);
  }

  /** Hands over the node's roles, and then closes its connections and its storage. */
  async close(): Promise<void> {
    await handOver(this.#context, this.#reporter, this.#duties);
    this.#apiKeys.close();
    this.#context.sealing.close();
    this.#renewer.close();
    this.requests.close();
    this.#finder.close();
    this.#duties.close();
    this.#reporter.close();
    this.#parts.core.close();
    await this.#context.replica.close();
    this.#parts.raftLinks.close();
    this.#context.rpc.close();
    await this.#context.addresses.save();
    await this.#parts.storage.close();
  }

  #copyProblem({ id, address, original }: Copy): Problem {
    const name = readMember(this.view, id)?.name ?? id;
    return problemOf(
      'MemberCopied',
      `Node ${name}`,
      `Two machines have the identity of ${name}: one at ${original}, and one at ${address}, which is refused. A disk was copied: give one of the two machines a factory reset.`,
    );
  }

  #problems(): readonly Problem[] {
    const { diskProblem } = this.#context.replica;
    return [
      ...problemIf(
        'MemberUnfit',
        thisNode,
        diskProblem && `${this.#context.identity.name}: ${diskProblem.text}`,
      ),
      ...this.#parts.gate.instances.copies().map((copy) => this.#copyProblem(copy)),
      ...this.#options.problems(),
    ];
  }
}

/** Returns the members that have a copy of the data: all except the spares. */
function storeMembers(replica: Replica): StoreMember[] {
  const { configuration } = replica.status();
  return readRoster(replica.machine.view).flatMap(({ id, name, address }) => {
    const role = roleIn(configuration, id);
    return role === 'spare' ? [] : [{ id, name, address, learner: role === 'standby' }];
  });
}
