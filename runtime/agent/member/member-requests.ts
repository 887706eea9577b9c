/**
 * Answers requests from other members, from the administration protocol, and from machines that want to join.
 * Administration requests and join requests may arrive at any member. That member forwards them to the leader
 * if necessary.
 */

import type * as z from 'zod';
import type { ParamsOf, ResultOf, Served, ValidParams } from '../../admin/methods.ts';
import { dispatch } from '../../admin/methods.ts';
import type { ClusterStatus } from '../../admin/protocol.ts';
import type { MachineOutcome } from '../../admin/site-shutdown.ts';
import { dateNow, monotonicNow, setTimeout } from '../../base/host/time.ts';
import { problemsOfStatus, warnedOf } from '../../base/problems/sentences.ts';
import { IssuedCertificates } from '../../cluster/certificates/issued-certificates.ts';
import {
  authorityHistory,
  certifyOperator,
  type OperatorParams,
  requestOperatorCertificate,
} from '../../cluster/certificates/operators.ts';
import { renew } from '../../cluster/certificates/renewer.ts';
import { certifyRequest } from '../../cluster/certificates/requests.ts';
import { checkUpdateRequest } from '../../cluster/enrolment/check-update-request.ts';
import { admit } from '../../cluster/enrolment/enrolling.ts';
import {
  type Introduction,
  introductionParams,
  type relaySchema,
} from '../../cluster/enrolment/enrolment.ts';
import { serveEnrolmentAction } from '../../cluster/enrolment/handler.ts';
import { readToken } from '../../cluster/enrolment/records.ts';
import { objectToToken, serveTokens } from '../../cluster/enrolment/tokens.ts';
import type { UpdateRequest } from '../../cluster/enrolment/update-exchange.ts';
import type { ApiKeys } from '../../cluster/keys/api-keys.ts';
import type { LeaderDuties } from '../../cluster/leader-duties.ts';
import type { MemberContext } from '../../cluster/member-context.ts';
import { copyMessage, removedMessage } from '../../cluster/members/removal.ts';
import type { Reporter } from '../../cluster/members/reporter.ts';
import type { RemovedMember } from '../../cluster/members/roster.ts';
import { cutOffStatus, fencedStatus } from '../../cluster/members/status.ts';
import { serveSettings } from '../../cluster/settings.ts';
import { KubeconfigRecorder } from '../../cluster/team/kubeconfig-recorder.ts';
import { serveVouchers } from '../../cluster/vouchers/handler.ts';
import { patienceForElection } from '../../datastore/election-timing.ts';
import type { Replica } from '../../datastore/replica.ts';
import type { ReplicatedCore } from '../../datastore/replicated-core.ts';
import { formatEndpoint } from '../../peers/endpoint.ts';
import { RpcError } from '../../peers/rpc.ts';
import type { NodeId } from '../../raft/types.ts';
import type { LogEnd } from '../administration/recovery-plan.ts';
import { askLeader, type LeaderRequest, minPatienceMilliseconds } from './ask-leader.ts';
import { memberMethods } from './member-methods.ts';
import { shutDownMachine, shutDownMembers } from './shut-down-members.ts';

type Params = Readonly<Record<string, unknown>>;

type Rows = typeof memberMethods.rows;

interface MemberCall {
  readonly method: string;
  readonly params: Params;
  readonly from: NodeId;
  /** The address of the member that asks. */
  readonly remoteHost: string;
}

export interface MemberRequestsOptions {
  readonly context: MemberContext;
  readonly core: ReplicatedCore;
  readonly reporter: Reporter;
  readonly duties: LeaderDuties;
  /** Returns null if this node cannot decrypt the keys. */
  readonly apiKeys: () => ApiKeys | null;
}

const relayMilliseconds = 30_000;
const statusMilliseconds = 3_000;
const shutDownMilliseconds = 5_000;
/**
 * A removal may take this long, because it may have to wait for an election, and for a standby to catch up.
 */
const removalMilliseconds = 60_000;
const removalPauseMilliseconds = 200;

export class MemberRequests {
  readonly #options: MemberRequestsOptions;
  readonly #context: MemberContext;
  readonly #issued = new IssuedCertificates();
  readonly #kubeconfigs: KubeconfigRecorder;
  readonly #handlers: Served<MemberCall>;

  constructor(options: MemberRequestsOptions) {
    this.#options = options;
    this.#context = options.context;
    this.#handlers = this.#openHandlers(options);
    this.#kubeconfigs = new KubeconfigRecorder(options.context, (params) =>
      this.ask('cluster.recordKubeconfig', params),
    );
  }

  close(): void {
    this.#kubeconfigs.close();
  }

  /** Answers a member's request. Rejects with `RpcError`, `StoreError` or `AdminRefusal`. */
  async serve(method: string, params: Params, from: NodeId, remoteHost: string): Promise<unknown> {
    const { core, duties } = this.#options;
    if (method !== 'cluster.report') duties.team.requireFollower(from);
    const own = dispatch(this.#handlers, { method, params, from, remoteHost });
    if (own !== null) return own;
    if (method === 'store.propose' && params.command instanceof Uint8Array)
      duties.checkWrite(from, params.command);
    const answer = this.#context.replica.serve(method, params) ?? core.serve(method, params, from);
    if (answer === null) throw new RpcError('unknownMethod', `This version does not support "${method}".`);
    return answer.catch((error: { code?: string; message: string }) => {
      throw new RpcError(error.code ?? 'internal', error.message);
    });
  }

  #openHandlers({ context, duties, apiKeys }: MemberRequestsOptions): Served<MemberCall> {
    return memberMethods.serve<MemberCall>({
      'cluster.report': (report, { from, remoteHost }) =>
        duties.receive(from, report, formatEndpoint({ host: remoteHost, port: report.port })),
      'cluster.status': () => duties.status(),
      'cluster.logEnd': () => logEndOf(context.replica),
      'cluster.sealingKey': (_params, { from }) =>
        context.sealing.answer(from) ?? notVoter('The sealing key is only passed from voter to voter.'),
      'cluster.takeSealingKey': (params, { from }) => context.sealing.take(from, params),
      'cluster.apiKeys': () =>
        apiKeys() ?? notVoter('This node cannot decrypt the keys of the Kubernetes API.'),
      'cluster.tokens': (params) => serveTokens(context, params),
      'cluster.vouchers': (params) => serveVouchers(context, params),
      'cluster.settings': (params) => serveSettings(context, params),
      'cluster.team': (params) => duties.team.serve(params),
      'cluster.enrolment': (params) => serveEnrolmentAction(context, params),
      'cluster.renew': ({ publicKey }, { from }) => renew(context, from, publicKey),
      'cluster.authority': (params) => duties.authority(params),
      'cluster.apiKeyRotation': (params) => duties.apiKeys(params),
      'cluster.certificate': (params, { from }) =>
        certifyRequest(context, params, from, duties.status().time ?? dateNow()),
      'cluster.operatorCertificate': (params) => certifyOperator(context, this.#kubeconfigs, params),
      'cluster.recordKubeconfig': (params) => duties.team.recordKubeconfig(params),
      'cluster.authorityHistory': async () => ({ history: await authorityHistory(context, null) }),
      'cluster.remove': (params) => duties.remove(params),
      'cluster.retire': (params) => duties.retire(params),
      'cluster.shutDown': (params) => shutDownMachine(params),
      'cluster.enrol': (relay, { params }) => admit(context, this.#issued, params, relay),
    });
  }

  /**
   * Returns the cluster's status as the leader sees it. If there is no leader, or the leader does not answer,
   * returns the status that this node knows.
   */
  async status(): Promise<ClusterStatus> {
    const { duties, reporter } = this.#options;
    const { identity, rpc, clusterName } = this.#context;
    const own = duties.status();
    if (reporter.isRemoved) return fencedStatus(own, 'removed', removedMessage(clusterName));
    if (reporter.isCopy) return fencedStatus(own, 'copy', copyMessage(clusterName));
    const unreached = reporter.unreachedLeader();
    if (unreached !== null) return cutOffStatus(own, unreached);
    const leader = reporter.leader();
    if (leader === null || leader === identity.id) return own;
    try {
      const theirs = (await rpc.request(leader, 'cluster.status', {}, statusMilliseconds)) as ClusterStatus;
      return { ...theirs, self: own.self, ...warnedOf([theirs, own].flatMap(problemsOfStatus)) };
    } catch {
      return own;
    }
  }

  /**
   * Forwards a request of the administration protocol to the leader. Without a leader, for example during an
   * election, waits for a few seconds. Rejects with `RpcError` or, if this node leads, with the
   * errors of `serve`.
   */
  async ask<Name extends keyof Rows>(
    method: Name,
    params: ParamsOf<Rows[Name]> & Params,
  ): Promise<ResultOf<Rows[Name]>> {
    const request: LeaderRequest = {
      leader: () => this.#options.reporter.leader(),
      send: (leader) => this.#sendTo(leader, method, params),
      whyNoLeader: () => this.#options.duties.status().reason ?? 'There is no leader.',
    };
    const { electionMilliseconds } = this.#context.replica;
    return (await askLeader(
      request,
      patienceForElection(minPatienceMilliseconds, electionMilliseconds),
    )) as ResultOf<Rows[Name]>;
  }

  async #sendTo(leader: NodeId, method: string, params: Params): Promise<unknown> {
    const { identity, rpc } = this.#context;
    if (leader === identity.id) return await this.serve(method, params, identity.id, '');
    return await rpc.request(leader, method, params, relayMilliseconds);
  }

  /**
   * Removes a node. This works on every member. Resolves when the node is removed. If its role could not be
   * handed over in time, `done` is false and the removal continues. Rejects with the errors of `ask`.
   */
  async remove(params: ValidParams<'node.remove'>): Promise<RemovedMember & { readonly done: boolean }> {
    const deadline = monotonicNow() + removalMilliseconds;
    const removed = await this.ask('cluster.remove', params);
    while (monotonicNow() < deadline) {
      await new Promise((resolve) => setTimeout(resolve, removalPauseMilliseconds));
      const status = await this.status();
      const isGone = status.leader !== null && !status.nodes.some(({ id }) => id === removed.id);
      if (isGone || this.#context.removed.denied.has(removed.id) || this.#options.reporter.isRemoved)
        return { ...removed, done: true };
    }
    return { ...removed, done: false };
  }

  /** Needs no leader. Never rejects because of another member. */
  async shutDown(names: readonly string[] | null): Promise<readonly MachineOutcome[]> {
    const { identity, rpc } = this.#context;
    const send = (id: string, params: Params) =>
      id === identity.id
        ? this.serve('cluster.shutDown', params, identity.id, '')
        : rpc.request(id as NodeId, 'cluster.shutDown', params, shutDownMilliseconds);
    return await shutDownMembers({ nodes: (await this.status()).nodes, ownId: identity.id, send }, names);
  }

  /** Returns a certificate for an operator whose key is verified. Rejects with `RpcError`. */
  operatorCertificate(params: OperatorParams): Promise<unknown> {
    return requestOperatorCertificate(
      this.#context,
      this.#options.reporter.leader(),
      this.#kubeconfigs,
      params,
    );
  }

  /**
   * Returns the certificates in which each CA of the cluster certifies the next one, in PEM. Rejects with
   * `RpcError`.
   */
  authorityHistory(): Promise<string> {
    return authorityHistory(this.#context, this.#options.reporter.leader());
  }

  /**
   * Describes the cluster to a machine that has authenticated with the secret or a token. The caller adds the
   * CA.
   */
  introduce(params: Params, tokenId: string | null): Omit<Introduction, 'caCertificate'> {
    const { clusterName, clusterId, replica, clock } = this.#context;
    const { id } = introductionParams.parse(params);
    const token = tokenId === null ? null : readToken(replica.machine.view, tokenId);
    const objection = tokenId === null ? null : objectToToken(token?.token ?? null, id, clock.now());
    return { clusterName, clusterId, objection };
  }

  /** Returns the checked request if the machine may get the cluster's version; otherwise null. */
  mayUpdate(params: Params, tokenId: string | null): UpdateRequest | null {
    // Only a node with the sealing key has current records of enrolment.
    return this.#context.sealing.key === null ? null : checkUpdateRequest(this.#context, params, tokenId);
  }

  /**
   * Admits a machine that has authenticated with the secret or a token. This needs the sealing key, which
   * encrypts the CA's private key. Only voters have the sealing key. Other nodes forward the request to the
   * leader.
   */
  async enrol(params: Params, remoteHost: string, tokenId: string | null): Promise<unknown> {
    const { sealing, identity, rpc } = this.#context;
    const leader = this.#options.reporter.leader();
    if (sealing.key !== null || leader === identity.id)
      return admit(this.#context, this.#issued, params, { remoteHost, tokenId });
    if (leader === null)
      throw new RpcError('notReady', 'This node cannot admit others, because it knows no leader.');
    const relayed = { ...params, remoteHost, tokenId } satisfies z.infer<typeof relaySchema>;
    return rpc.request(leader, 'cluster.enrol', relayed, relayMilliseconds);
  }
}

function notVoter(message: string): never {
  throw new RpcError('notVoter', message);
}

/** Returns the last log entry of a replica. */
export function logEndOf(replica: Replica): LogEnd {
  const { lastTerm, lastIndex } = replica.status();
  return { term: lastTerm, index: lastIndex };
}
