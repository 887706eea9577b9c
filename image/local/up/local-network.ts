/**
 * The network of a local cluster: an Ethernet switch in a private host. This machine gets no interface,
 * route or firewall rule. Connections come in through `port-relay.ts`, and go out through slirp4netns.
 */
import { spawn } from 'node:child_process';
import { mkdtempSync } from 'node:fs';
import path from 'node:path';
import {
  type PrivateHost,
  runScript,
  startPrivateHost,
} from '../../../runtime/base/private-host/private-host.ts';
import { run } from '../../base/process/run.ts';
import { hostArchitecture } from '../../builder/tools/tools.ts';
import { addresses, type ClusterPlan, ipv6Addresses, pathsOf } from './cluster-plan.ts';
import { SupervisedProgram } from './supervised-program.ts';

export class LocalNetwork {
  /** The host of the switch. Its programs reach the nodes as another machine on their link does. */
  readonly host: PrivateHost;
  readonly #paths: ReturnType<typeof pathsOf>;

  private constructor(host: PrivateHost, directory: string) {
    this.host = host;
    this.#paths = pathsOf(directory);
  }

  static async start({ directory, name, ipFamily = 'ipv4' }: ClusterPlan): Promise<LocalNetwork> {
    const { system, hosts } = pathsOf(directory);
    const host = await startPrivateHost(system, mkdtempSync(path.join(hosts, `${name}-switch-`)));
    const steps = [
      `ip link add switch address ${linkAddressOf(addresses.switch)} type bridge`,
      `ip address add ${addresses.switch}/24 dev switch`,
      'ip link set switch up',
      // In an offline cluster, the switch is a router without routes. So connections to the outside are
      // refused.
      'echo 1 >/proc/sys/net/ipv4/ip_forward',
    ];
    if (ipFamily !== 'ipv4')
      steps.push(
        `/usr/bin/ip address add ${ipv6Addresses.switch}/64 dev switch nodad`,
        'echo 1 >/proc/sys/net/ipv6/conf/all/forwarding',
      );
    try {
      await runScript(host, steps.join(' && '));
    } catch (error) {
      await host.close();
      throw error;
    }
    return new LocalNetwork(host, directory);
  }

  /** Lets nodes and pods reach whatever this machine reaches, except for its loopback addresses. */
  async openWayOut(): Promise<SupervisedProgram> {
    const steps = [
      'ip tuntap add uplink mode tap',
      'ip link set uplink master switch',
      // slirp4netns would send the frames for a node that is off to that address on this machine's network.
      '/usr/bin/ip link set uplink type bridge_slave flood off',
      // So the switch must not forget the gateway. The unit is a hundredth of a second.
      '/usr/bin/ip link set switch type bridge ageing_time 100000000',
      'ip link set uplink up',
    ];
    await runScript(this.host, steps.join(' && '));
    const [loader, ...slirp] = this.#commandOf('slirp4netns');
    // Descriptor 3 closes when this process ends, and slirp4netns then ends too.
    const words = [
      `--cidr=${addresses.range}`,
      '--disable-host-loopback',
      '--exit-fd=3',
      String(this.host.pid),
      'uplink',
    ];
    return new SupervisedProgram(path.join(this.#paths.logs, 'way-out.log'), (log) =>
      spawn(loader, [...slirp, ...words], { stdio: ['ignore', log, log, 'pipe'] }),
    );
  }

  /** Connects the network namespace of the process `pid` to the switch, with a link `eth0`. */
  async plugIn(
    { name, address }: { readonly name: string; readonly address: string },
    pid: number,
  ): Promise<void> {
    // The kernel removes the link of a stopped node only after a while.
    await runScript(this.host, `ip link delete ${name} 2>/dev/null || true`);
    const link = `link add ${name} up master switch type veth peer name eth0 address ${linkAddressOf(address)} netns ${pid}`;
    // Enter only the switch's network, because its host cannot see the node's process.
    await run('nsenter', [
      '--target',
      String(this.host.pid),
      '--net',
      ...this.#commandOf('ip'),
      ...link.split(' '),
    ]);
  }

  async setConnected(node: string, isConnected: boolean): Promise<void> {
    await runScript(this.host, `ip link set ${node} ${isConnected ? 'master switch' : 'nomaster'}`);
  }

  /** The words that start a program of the nodes on this machine, whose own libraries may be too old. */
  #commandOf(program: string): readonly [string, ...string[]] {
    const { system } = this.#paths;
    const libraries = path.join(system, 'usr/lib', hostArchitecture.multiarch);
    const loader = path.join(libraries, path.basename(hostArchitecture.loader));
    return [loader, '--library-path', libraries, path.join(system, 'usr/bin', program)];
  }
}

/** Derives a fixed Ethernet address, so that the others reach a node at once after its restart. */
function linkAddressOf(address: string): string {
  return `02:00:${address
    .split('.')
    .map((part) => Number(part).toString(16).padStart(2, '0'))
    .join(':')}`;
}
