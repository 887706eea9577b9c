/**
 * Serves `trivet join` in the agent: finds the cluster that a token names, and writes the cluster into the
 * configuration, so that the attempt survives a power cut. Then it restarts the agent's work, and reports the
 * progress until the machine is a member. If the cluster refuses the machine, the cluster is removed from the
 * configuration again.
 */

import { stringify } from 'yaml';
import type { ValidParams } from '../admin/methods.ts';
import type { ClusterStatus, Formation, JoinAnswer } from '../admin/protocol.ts';
import { type AdminCall, AdminRefusal } from '../admin/server.ts';
import { makeDirectoryDurably, syncDirectory, writeFileDurably } from '../base/files/durable.ts';
import { rmSync } from '../base/host/files.ts';
import { monotonicNow, sleep } from '../base/host/time.ts';
import type { Log } from '../base/logging/log.ts';
import type { Finding } from '../cluster/enrolment/find-cluster.ts';
import { loadIdentity } from '../cluster/identity.ts';
import { loadAuthorities, loadOwnCluster, type OwnCluster } from '../cluster/members/membership.ts';
import type { LoadedConfig } from '../config/load.ts';
import { joinFile } from '../config/member-file.ts';
import { maxAddresses } from '../config/schema.ts';
import { defaultPeerPort, parseEndpoint } from '../peers/address-book.ts';
import { type Endpoint, formatEndpoint } from '../peers/endpoint.ts';
import { caHashOf, parseToken, type Token } from '../peers/token.ts';
import { splitBundle } from '../peers/trust.ts';
import type { NodeId } from '../raft/types.ts';

export interface JoiningOptions {
  readonly log: Log;
  readonly loaded: () => LoadedConfig;
  readonly status: () => Promise<ClusterStatus>;
  readonly formation: () => Promise<Formation>;
  /** Stops the current work, calls `change`, and begins again with the changed configuration. */
  readonly restart: (change: () => void) => Promise<void>;
  /** Looks for the cluster at these addresses. */
  readonly find: (endpoints: readonly Endpoint[], token: Token, self: NodeId) => Promise<Finding>;
}

type Tell = (text: string) => void;
type Found = Extract<Finding, { kind: 'found' }>;

const againMilliseconds = 1_000;
const lookMilliseconds = 200;

export class Joining {
  readonly #options: JoiningOptions;
  #isBusy = false;

  constructor(options: JoiningOptions) {
    this.#options = options;
  }

  /** Serves the request `join`. Rejects with `AdminRefusal`, whose message says what to do. */
  async serve(params: ValidParams<'join'>, { emit, signal }: AdminCall): Promise<JoinAnswer> {
    if (this.#isBusy) throw new AdminRefusal('busy', 'This machine is joining a cluster already.');
    this.#isBusy = true;
    try {
      const tell = (text: string): void => emit({ text });
      const answer = await this.#join(params, tell, signal);
      return this.#options.loaded().config.node.witness ? { ...answer, isWitness: true } : answer;
    } finally {
      this.#isBusy = false;
    }
  }

  async #join(params: ValidParams<'join'>, tell: Tell, signal: AbortSignal): Promise<JoinAnswer> {
    const deadline = monotonicNow() + params.timeoutSeconds * 1000;
    const token = parseToken(params.token)!;
    const member = this.#checkOwnState(await this.#options.status(), token);
    if (member !== null) return member;
    const found = await this.#find(params, token, deadline, tell, signal);
    const { clusterName, clusterId } = found.introduction;
    tell(`The cluster "${clusterName}" (${clusterId}) is at ${formatEndpoint(found.at)}: joining it.`);
    await this.#begin(found, params);
    return this.#follow(found, deadline, tell);
  }

  /**
   * Returns an answer if the machine is a member of the token's cluster already, and null if it can join.
   * Throws `AdminRefusal` if it cannot.
   */
  #checkOwnState(status: ClusterStatus, token: Token): JoinAnswer | null {
    const { config, layers } = this.#options.loaded();
    const { clusterName, clusterId, self, reason } = status;
    switch (self.state) {
      case 'member': {
        const own = splitBundle(loadAuthorities(config.dataDirectory)).map(caHashOf);
        if (own.includes(token.caHash))
          return { clusterName, clusterId: clusterId ?? '', nodeId: self.id, already: true };
        throw memberElsewhere({ clusterName, clusterId: clusterId ?? '' }, self.id);
      }
      case 'removed':
      case 'copy':
        throw new AdminRefusal(
          self.state,
          `${reason ?? ''} This machine cannot join as it is: give it a factory reset (trivet reset) first.`.trim(),
        );
      case 'blank': {
        // The configuration comes from an earlier "trivet join", so this request can replace it.
        if (layers.some(({ name, serves }) => name === 'join' && serves === 'now')) return null;
        const text = `The configuration of this machine names the cluster "${clusterName}" (trivet config --explain shows where), so the machine continues to look for that cluster: ${reason ?? ''} To join that cluster by a token, replace cluster.secret in the configuration by cluster.token.`;
        throw new AdminRefusal('configured', text);
      }
      case 'waiting':
        return null;
    }
  }

  /**
   * Retries until a node answers or the time limit is reached, because the network takes a while to come up
   * after a boot.
   */
  async #find(
    { addresses }: ValidParams<'join'>,
    token: Token,
    deadline: number,
    tell: Tell,
    signal: AbortSignal,
  ): Promise<Found> {
    const { dataDirectory, node } = this.#options.loaded().config;
    const { id } = loadIdentity(dataDirectory, node.name);
    const endpoints = addresses.flatMap((address) => parseEndpoint(address, defaultPeerPort) ?? []);
    for (let told = ''; ;) {
      const finding = await this.#options.find(endpoints, token, id);
      if (finding.kind === 'found') return finding;
      if (finding.kind === 'refused') throw new AdminRefusal('refused', `${finding.message} ${nothingDone}`);
      if (monotonicNow() + againMilliseconds > deadline || signal.aborted)
        throw new AdminRefusal('unreachable', `${finding.message} ${nobodyAnswers} ${nothingDone}`);
      if (finding.message !== told) tell(`${finding.message} This machine tries again.`);
      told = finding.message;
      await sleep(againMilliseconds);
    }
  }

  /** Writes the cluster into the configuration, and starts the machine as a node. */
  async #begin({ introduction }: Found, { addresses, token, witness }: ValidParams<'join'>): Promise<void> {
    const { clusterName, clusterId } = introduction;
    const { restart, loaded, log } = this.#options;
    const { home, config } = loaded();
    const known = [...new Set([...addresses, ...config.discovery.addresses])].slice(0, maxAddresses);
    const text = stringify({
      cluster: { name: clusterName, token },
      discovery: { addresses: known },
      ...(witness && { node: { witness } }),
    });
    log.warn({ cluster: clusterName }, 'this machine was told to join a cluster, and starts to do so');
    await restart(() => {
      // An earlier `trivet join` may have succeeded before `restart` stopped the node. The machine is then a
      // member of that cluster.
      const own = loadOwnCluster(config.dataDirectory);
      if (own !== null && own.clusterId !== clusterId)
        throw memberElsewhere(own, loadIdentity(config.dataDirectory, config.node.name).id);
      makeDirectoryDurably(home);
      writeFileDurably(joinFile(home), `# Written by "trivet join".\n${text}`);
    });
    const layer = loaded().layers.find(({ name }) => name === 'join');
    if (layer?.serves === 'now') return;
    await this.#takeBack();
    throw new AdminRefusal(
      'configured',
      `The configuration of this machine contradicts this request: ${layer?.problem ?? 'it is unreadable'} ${nothingDone}`,
    );
  }

  async #follow({ introduction }: Found, deadline: number, tell: Tell): Promise<JoinAnswer> {
    const { status, formation } = this.#options;
    const { clusterName, clusterId } = introduction;
    for (let told = ''; ;) {
      const { isMember, isRefused, reason } = await formation();
      if (isMember) return { clusterName, clusterId, nodeId: (await status()).self.id, already: false };
      if (isRefused) {
        await this.#takeBack();
        throw new AdminRefusal('refused', `${reason} This machine waits as before.`);
      }
      if (reason !== told) tell(reason);
      told = reason;
      if (monotonicNow() > deadline) {
        const text = `This machine is not a member of "${clusterName}" yet: ${reason} The machine continues to try, also after a restart: trivet status shows its progress, and another trivet join replaces this attempt.`;
        throw new AdminRefusal('timeout', text);
      }
      await sleep(lookMilliseconds);
    }
  }

  async #takeBack(): Promise<void> {
    const { restart, loaded, log } = this.#options;
    const { home, config } = loaded();
    log.warn(
      'this machine could not join, so it removes the configuration of "trivet join" and waits as before',
    );
    await restart(() => {
      if (loadOwnCluster(config.dataDirectory) !== null) return;
      rmSync(joinFile(home), { force: true });
      syncDirectory(home);
    });
  }
}

function memberElsewhere({ clusterName, clusterId }: OwnCluster, self: string): AdminRefusal {
  const text = `This machine is a member of the cluster "${clusterName}" (${clusterId}) already, but the token is for another cluster, or was created before this cluster's CA was replaced. To move the machine: trivet remove-node ${self} on another member, then a factory reset of this machine (trivet reset), then trivet join.`;
  return new AdminRefusal('otherCluster', text);
}

const nobodyAnswers =
  'Is the address right, is the node on, and does the network let its peer port through (7443)?';
const nothingDone = 'Nothing was changed on this machine.';
