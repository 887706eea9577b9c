/** Decides which operators may connect to the peer port, and how this node introduces itself to them. */
import type { OperatorHello } from '../../admin/protocol.ts';
import { dateNow } from '../../base/host/time.ts';
import { readSavedTeam } from '../../cluster/team/saved-team.ts';
import { type Team, teamOf, unexpired } from '../../config/team.ts';
import type { PeerPort } from '../../peers/listener.ts';
import type { OperatorHandler } from '../administration/operator-handler.ts';
import { type OperatorListener, openOperatorListener } from '../administration/operator-listener.ts';
import type { CoreState } from './core-state.ts';

export class OperatorAccess {
  readonly listener: OperatorListener;
  readonly #node: CoreState;
  #clusterAddress: string | undefined;
  #team: Team;

  constructor(node: CoreState, handler: Omit<OperatorHandler, 'hello'>) {
    const { config } = node;
    this.#node = node;
    this.#clusterAddress = config.cluster.address;
    this.#team = teamOf(config.operators, readSavedTeam(config.dataDirectory));
    this.listener = openOperatorListener(config, () => this.#acceptedOperators(), {
      ...handler,
      hello: (isAlone) => this.#hello(isAlone),
    });
  }

  get team(): Team {
    return this.#team;
  }

  /** Applies the cluster's settings, also to open connections. */
  update(team: Team, clusterAddress: string | undefined): void {
    this.#clusterAddress = clusterAddress;
    this.#team = team;
    this.listener.review();
  }

  /** The leader removes expired keys. Without a leader, this machine's own clock decides. */
  #acceptedOperators(): Team['operators'] {
    return this.#node.hasLeader ? this.#team.operators : unexpired(this.#team, dateNow());
  }

  async #hello(isAlone: boolean): Promise<OperatorHello> {
    const own = { clusterName: this.#node.config.cluster.name, name: this.#node.identity.name };
    if (isAlone) return { ...own, clusterId: null, ca: '', history: '' };
    return {
      ...own,
      clusterId: this.#node.member?.clusterId ?? null,
      [this.#clusterAddress?.includes(':') ? 'clusterIpv6Address' : 'clusterAddress']: this.#clusterAddress,
      ca: this.#node.authorities,
      history: (await this.#node.member?.requests.authorityHistory().catch(() => '')) ?? '',
    };
  }

  /**
   * Makes a self-signed certificate if the configuration names operators and this machine is not a member
   * yet. The machine uses this certificate to authenticate itself to operators.
   */
  async showIdentity(port: PeerPort): Promise<void> {
    if (this.#team.operators.length === 0 || this.#node.member !== null) return;
    const { id, privateKey } = this.#node.identity;
    const certificate = await this.#node.certificates.run('createSelfSigned', privateKey, id);
    port.showIdentity({ privateKey, certificate });
  }
}
