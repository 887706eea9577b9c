/**
 * The cluster's network inside the namespaces of `sandbox.ts`. Each node has a network namespace and an
 * address, and a bridge connects the nodes. `lose` drops the packets from one node to another, by sending
 * them to an Ethernet address that no node has. As with a broken cable, the sender gets no error, and open
 * connections are affected, too.
 */
import { spawnSync } from 'node:child_process';

const nobody = '02:00:00:00:00:fe';
/**
 * Nodes whose addresses have the same first two octets can reach each other without a router. The third octet
 * changes when a node gets a new address in the same network.
 */
const firstSubnet = '10.77.0';
const prefixLength = 16;
/** The last octet in the address of a subnet's gateway. `addGateway` gives that address to the bridge. */
const gatewayHost = 254;

export class Network {
  readonly size: number;
  readonly #lost = new Set<string>();
  readonly #subnets: string[];

  /**
   * Throws if a tool or a permission is missing.
   * @param hasIpv6 By default, the nodes have IPv4 only, because `lose` does not affect IPv6.
   */
  constructor(size: number, { hasIpv6 = false }: { readonly hasIpv6?: boolean } = {}) {
    this.size = size;
    this.#subnets = Array.from({ length: size }, () => firstSubnet);
    ip('link set lo up');
    ip('link add name bridge type bridge');
    ip('link set bridge up');
    for (let node = 0; node < size; node += 1) {
      ip(`netns add n${node}`);
      ip(`link add name port${node} type veth peer name eth0 netns n${node}`);
      ip(`link set port${node} master bridge up`);
      ip(`-n n${node} link set lo up`);
      ip(`-n n${node} address add ${this.address(node)}/${prefixLength} dev eth0`);
      if (!hasIpv6) ip(`-n n${node} link set eth0 addrgenmode none`);
      ip(`-n n${node} link set eth0 up`);
    }
  }

  address(node: number): string {
    return `${this.#subnets[node]}.${node + 1}`;
  }

  /**
   * Replaces a node's address by an address in `subnet` (such as 10.78.0), and sets the subnet's gateway as
   * its default route.
   */
  move(node: number, subnet: string): void {
    this.removeIpv4(node);
    this.#subnets[node] = subnet;
    ip(`-n n${node} address add ${this.address(node)}/${prefixLength} dev eth0`);
    ip(`-n n${node} route add default via ${subnet}.${gatewayHost}`);
  }

  /** Removes all IPv4 addresses of a node. */
  removeIpv4(node: number): void {
    ip(`-4 -n n${node} address flush dev eth0`);
  }

  removeIpv6(node: number): void {
    ip(`-6 -n n${node} address flush dev eth0`);
  }

  /** Replaces the link-local IPv6 address of a node. */
  moveLinkLocal(node: number, host: string): void {
    this.removeIpv6(node);
    ip(`-n n${node} address add fe80::${host}/64 dev eth0`);
  }

  /** Adds an address to the bridge, for example the gateway of a subnet that nodes move to. */
  addOwnAddress(address: string): void {
    ip(`address add ${address} dev bridge`);
  }

  addGateway(subnet: string): void {
    this.addOwnAddress(`${subnet}.${gatewayHost}/${prefixLength}`);
  }

  /** Returns the command prefix that runs a program on this node. */
  enter(node: number): readonly string[] {
    return ['nsenter', `--net=/run/netns/n${node}`];
  }

  /** Drops all IPv4 packets from one node to another. */
  lose(from: number, to: number): void {
    ip(`-n n${from} neighbour replace ${this.address(to)} lladdr ${nobody} dev eth0 nud permanent`);
    this.#lost.add(`${from} ${to}`);
  }

  restore(from: number, to: number): void {
    if (!this.#lost.delete(`${from} ${to}`)) return;
    ip(`-n n${from} neighbour del ${this.address(to)} dev eth0`);
  }

  close(): void {
    for (let node = 0; node < this.size; node += 1) {
      // Delete the devices explicitly. Otherwise they exist until the kernel has removed the namespace, and
      // the next run cannot create devices with the same names.
      ip(`link del port${node}`);
      ip(`netns del n${node}`);
    }
    ip('link del bridge');
  }
}

function ip(words: string): void {
  const run = spawnSync('ip', words.split(' '), { encoding: 'utf8' });
  if (run.error) throw new Error(`ip cannot be started (apt-get install iproute2): ${run.error.message}`);
  if (run.status !== 0) throw new Error(`ip ${words}: ${run.stderr.trim()}`);
}
