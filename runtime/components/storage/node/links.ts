/**
 * The connections between copies. They use the nodes' addresses in the pod network, so that the tunnel
 * encrypts them. Pods reach these addresses too, and DRBD accepts any sender. So a secret and a filter guard
 * the ports.
 */
import { createHmac } from 'node:crypto';
import { randomBytes } from '../../../base/host/random.ts';
import type { ApiClient } from '../../../kubernetes/client/api-client.ts';
import { resources } from '../../../kubernetes/client/object-ref.ts';
import type { VolumeRecord } from '../../../kubernetes/controllers/volumes/replicated-class.ts';
import { addressInRange } from '../../../kubernetes/network/addresses.ts';
import type { WriteRules } from '../../../kubernetes/network/kept-tables.ts';
import type { NodeNetwork } from '../../../kubernetes/node/network/node-network.ts';
import { provideSecret } from '../../own-secret.ts';
import { peerOf } from '../arbiter.ts';
import { firstPort, maxVolumes } from '../volume-object.ts';
import type { Link } from './drbd.ts';

export const keyRef = { ...resources.secrets, namespace: 'kube-system', name: 'trivet-storage' };

const table = 'ip trivet-storage';

export class Links {
  readonly #network: NodeNetwork;
  readonly #client: ApiClient;
  readonly #clusterId: string;
  readonly #writeRules: WriteRules;
  #key: string | null = null;
  #rules = '';

  constructor(network: NodeNetwork, client: ApiClient, clusterId: string) {
    this.#network = network;
    this.#client = client;
    this.#clusterId = clusterId;
    this.#writeRules = network.tables.keep(table, () => {
      this.#rules = '';
    });
  }

  get isReady(): boolean {
    return this.#key !== null && this.#nodes().hasSynced();
  }

  /** Creates the key if it is missing. */
  async readKey(): Promise<void> {
    const make = () => ({ data: { key: randomBytes(32).toString('base64') }, immutable: true });
    const secret = await provideSecret(this.#client, keyRef, make);
    this.#key = secret.data?.key ?? '';
  }

  /** Returns null if there is no peer, or if it has no address. */
  of(volumeName: string, record: VolumeRecord): Link | null {
    const { nodeName } = this.#network;
    const [local, remote] = [nodeName, peerOf(record, nodeName)?.node ?? ''].map((one) =>
      this.#addressOf(one),
    );
    if (!local || !remote || this.#key === null) return null;
    const hmac = createHmac('sha256', this.#key).update(
      `${this.#clusterId} ${volumeName} ${record.generation}`,
    );
    const port = firstPort + record.minor;
    return [`${local}:${port}`, `${remote}:${port}`, hmac.digest('hex').slice(0, 48)];
  }

  /** Lets only nodes open connections to the ports. */
  async filter(): Promise<void> {
    const own = this.#addressOf(this.#network.nodeName);
    const nodes = this.#nodes()
      .lister.all()
      .flatMap(({ metadata }) => this.#addressOf(metadata.name ?? '') ?? []);
    const rules = own === null ? '' : filterRules(own, nodes.sort());
    if (rules === this.#rules) return;
    await this.#writeRules(rules, own === null ? [] : [table]);
    this.#rules = rules;
  }

  #nodes() {
    return this.#network.informers.of(resources.nodes);
  }

  #addressOf(node: string): string | null {
    const [range] = this.#nodes().lister.byKey(node)?.spec?.podCIDRs ?? [];
    return range === undefined ? null : addressInRange(range, 1);
  }
}

export function filterRules(own: string, nodes: readonly string[]): string {
  const ports = `${firstPort}-${firstPort + maxVolumes - 1}`;
  return `table ${table}
delete table ${table}
table ${table} {
  chain input {
    type filter hook input priority filter;
    ip daddr ${own} tcp dport ${ports} tcp flags & (syn | ack) == syn ip saddr != { ${nodes.join(', ')} } drop
  }
}
`;
}
