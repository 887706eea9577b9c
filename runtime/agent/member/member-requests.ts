/**
 * Answers requests from other members, from the administration protocol, and from machines that want to join.
 * Administration requests and join requests may arrive at any member. That member forwards them to the leader
 * if necessary.
 */

import type * as z from 'zod';
import type { ClusterStatus } from '../../admin/protocol.ts';
import type { MachineOutcome } from '../../admin/site-shutdown.ts';
import { dateNow, monotonicNow, setTimeout } from '../../base/host/time.ts';
import { problemsOfStatus, warnedOf } from '../../base/problems/sentences.ts';
import { authorityParams } from '../../cluster/certificates/authority-rotation.ts';
import { IssuedCertificates } from '../../cluster/certificates/issued-certificates.ts';
import {
  authorityHistory,
  certifyOperator,
  type OperatorParams,
  operatorParams,
  requestOperatorCertificate,
} from '../../cluster/certificates/operators.ts';
import { renew, renewParams } from '../../cluster/certificates/renewer.ts';
import { certificateParams, certifyRequest } from '../../cluster/certificates/requests.ts';
import { checkUpdateRequest } from '../../cluster/enrolment/check-update-request.ts';
import { admit } from '../../cluster/enrolment/enrolling.ts';
import { type Introduction, introductionParams, relaySchema } from '../../cluster/enrolment/enrolment.ts';
import { enrolmentActionParams, serveEnrolmentAction } from '../../cluster/enrolment/handler.ts';
import { readToken } from '../../cluster/enrolment/records.ts';
import { objectToToken, serveTokens, tokenParams } from '../../cluster/enrolment/tokens.ts';
import type { UpdateRequest } from '../../cluster/enrolment/update-exchange.ts';
import { apiKeysParams } from '../../cluster/keys/api-key-rotation.ts';
import type { ApiKeys } from '../../cluster/keys/api-keys.ts';
import type { LeaderDuties } from '../../cluster/leader-duties.ts';
import type { MemberContext } from '../../cluster/member-context.ts';
import {
  copyMessage,
  type RemoveParams,
  removedMessage,
  removeParams,
} from '../../cluster/members/removal.ts';
import type { Reporter } from '../../cluster/members/reporter.ts';
import { reportSchema } from '../../cluster/members/reports.ts';
import { retireParams } from '../../cluster/members/retirement.ts';
import type { RemovedMember } from '../../cluster/members/roster.ts';
import { cutOffStatus, fencedStatus } from '../../cluster/members/status.ts';
import { serveSettings, settingsParams } from '../../cluster/settings.ts';
import { KubeconfigRecorder } from '../../cluster/team/kubeconfig-recorder.ts';
import { recordParams, teamParams } from '../../cluster/team/protocol.ts';
import { serveVouchers, voucherParams } from '../../cluster/vouchers/handler.ts';
import { patienceForElection } from '../../datastore/election-timing.ts';
import type { Replica } from '../../datastore/replica.ts';
import type { ReplicatedCore } from '../../datastore/replicated-core.ts';
import { formatEndpoint } from '../../peers/endpoint.ts';
import { RpcError } from '../../peers/rpc.ts';
import type { NodeId } from '../../raft/types.ts';
import type { LogEnd } from '../administration/recovery-plan.ts';
import { askLeader, type LeaderRequest, minPatienceMilliseconds } from './ask-leader.ts';
import { shutDownMachine, shutDownMembers, shutDownParams } from './shut-down-members.ts';

type Params = Readonly<Record<string, unknown>>;

/** Requests of the administration protocol that `ask` forwards to the leader. */
export type ClusterRequest = keyof Forwarded;

/** For each request to the leader, the method whose parameters and result it has. */
export interface Forwarded {
  'cluster.enrolment': 'nodes.enrolment';
  'cluster.tokens': 'token';
  'cluster.authority': 'ca';
  'cluster.apiKeyRotation': 'api-keys';
  'cluster.certificate': 'certificate';
  'cluster.vouchers': 'vouchers';
  'cluster.settings': 'settings';
  'cluster.team': 'team';
  'cluster.retire': 'node.retire';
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

  constructor(options: MemberRequestsOptions) {
    this.#options = options;
    this.#context = options.context;
    this.#kubeconfigs = new KubeconfigRecorder(options.context, (params) =>
      this.ask('cluster.recordKubeconfig', params),
    );
  }

  close(): void {
    this.#kubeconfigs.close();
  }

  /**
   * Answers a member's request. Rejects with `RpcError` or `StoreError`, or with `ZodError` if `params` are
   * invalid.
   * @param remoteHost the member's address
   */
  async serve(method: string, params: Params, from: NodeId, remoteHost: string): Promise<unknown> {
    const { core, duties, apiKeys } = this.#options;
    const { replica, sealing } = this.#context;
    if (method !== 'cluster.report') duties.team.requireFollower(from);
    switch (method) {
      case 'cluster.report': {
        const report = reportSchema.parse(params);
        return duties.receive(from, report, formatEndpoint({ host: remoteHost, port: report.port }));
      }
      case 'cluster.status':
        return duties.status();
      case 'cluster.logEnd':
        return logEndOf(replica);
      case 'cluster.sealingKey': {
        const answer = sealing.answer(from);
        if (answer === null)
          throw new RpcError('notVoter', 'The sealing key is only passed from voter to voter.');
        return answer;
      }
      case 'cluster.takeSealingKey':
        return sealing.take(from, params);
      case 'cluster.apiKeys': {
        const answer = apiKeys();
        if (answer === null)
          throw new RpcError('notVoter', 'This node cannot decrypt the keys of the Kubernetes API.');
        return answer;
      }
      case 'cluster.tokens':
        return serveTokens(this.#context, tokenParams.parse(params));
      case 'cluster.vouchers':
        return serveVouchers(this.#context, voucherParams.parse(params));
      case 'cluster.settings':
        return serveSettings(this.#context, settingsParams.parse(params));
      case 'cluster.team':
        return duties.team.serve(teamParams.parse(params));
      case 'cluster.enrolment':
        return serveEnrolmentAction(this.#context, enrolmentActionParams.parse(params));
      case 'cluster.renew':
        return renew(this.#context, from, renewParams.parse(params).publicKey);
      case 'cluster.authority':
        return duties.authority(authorityParams.parse(params));
      case 'cluster.apiKeyRotation':
        return duties.apiKeys(apiKeysParams.parse(params));
      case 'cluster.certificate':
        return certifyRequest(
          this.#context,
          certificateParams.parse(params),
          from,
          duties.status().time ?? dateNow(),
        );
      case 'cluster.operatorCertificate':
        return certifyOperator(this.#context, this.#kubeconfigs, operatorParams.parse(params));
      case 'cluster.recordKubeconfig':
        return duties.team.recordKubeconfig(recordParams.parse(params));
      case 'cluster.authorityHistory':
        return { history: await authorityHistory(this.#context, null) };
      case 'cluster.remove':
        return duties.remove(removeParams.parse(params));
      case 'cluster.retire':
        return duties.retire(retireParams.parse(params));
      case 'cluster.shutDown':
        return shutDownMachine(shutDownParams.parse(params));
      case 'cluster.enrol': {
        return admit(this.#context, this.#issued, params, relaySchema.parse(params));
      }
      default: {
        if (method === 'store.propose' && params.command instanceof Uint8Array)
          duties.checkWrite(from, params.command);
        const answer = replica.serve(method, params) ?? core.serve(method, params, from);
        if (answer === null)
          throw new RpcError('unknownMethod', `This version does not support "${method}".`);
        return answer.catch((error: { code?: string; message: string }) => {
          throw new RpcError(error.code ?? 'internal', error.message);
        });
      }
    }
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
  async ask(
    method: ClusterRequest | 'cluster.remove' | 'cluster.recordKubeconfig',
    params: Params,
  ): Promise<unknown> {
    const request: LeaderRequest = {
      leader: () => this.#options.reporter.leader(),
      send: (leader) => this.#sendTo(leader, method, params),
      whyNoLeader: () => this.#options.duties.status().reason ?? 'There is no leader.',
    };
    const { electionMilliseconds } = this.#context.replica;
    return await askLeader(request, patienceForElection(minPatienceMilliseconds, electionMilliseconds));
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
  async remove(params: RemoveParams): Promise<RemovedMember & { readonly done: boolean }> {
    const deadline = monotonicNow() + removalMilliseconds;
    const removed = (await this.ask('cluster.remove', params)) as RemovedMember;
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

/** Returns the last log entry of a replica. */
export function logEndOf(replica: Replica): LogEnd {
  const { lastTerm, lastIndex } = replica.status();
  return { term: lastTerm, index: lastIndex };
}
