/**
 * Makes agents that run as on machines of one network. Each agent has its own containerd, helper and network
 * namespace, so it sets up the real pod network, with its tunnels and the rules of Services.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import type { Test } from 'tap';
import { type Machine, plugIn, provideTunnel, startSwitch } from '../../../network/testing/machines.ts';
import { nodeAddress } from '../../../node/engine/testing/containerd-configuration.ts';
import { startEngine } from '../../../node/engine/testing/engine.ts';
import { runScript } from '../../../node/engine/testing/private-host.ts';
import { settingsFor } from './engine-settings.ts';
import { makeOperator, type Operator } from './kubectl.ts';
import { TestNode } from './test-cluster.ts';

export interface ConnectedNodes {
  readonly nodes: readonly TestNode[];
  /** The nodes' IP addresses, in the same order. */
  readonly hosts: readonly string[];
  /** A machine of the same network that does not belong to the cluster. */
  readonly outside: Machine;
  /** An operator who works on `outside`. */
  readonly operator: Operator;
}

const subnet = '192.168.77';
const [port, apiPort] = [7443, 6443];

/** Makes the nodes without starting them. Everything is removed when the test ends. */
export async function makeConnectedNodes(t: Test, size: number): Promise<ConnectedNodes> {
  const directory = mkdtempSync(path.join(tmpdir(), 'trivet-'));
  t.teardown(() => rmSync(directory, { recursive: true, force: true }));
  const outside = await startSwitch(t);
  await outside.run(`ip address add ${subnet}.100/24 dev switch`);
  const operator = makeOperator(t, directory, outside.pid);
  const hosts = Array.from({ length: size }, (_, index) => `${subnet}.${index + 1}`);
  const makeNode = async (host: string, index: number): Promise<TestNode> => {
    const engine = await startEngine();
    t.teardown(() => engine.close());
    const machine = engine.containerd.host;
    await plugIn(outside, `port${index}`, machine.pid);
    // The agent gives the node its own address in the pod network.
    await runScript(machine, `ip address delete ${nodeAddress}/32 dev lo`);
    await runScript(machine, `ip address add ${host}/24 dev eth0 && ip link set eth0 up`);
    await runScript(machine, `ip route add default via ${subnet}.100`);
    await provideTunnel(machine);
    const node = new TestNode(path.join(directory, `n${index + 1}`), {
      port,
      apiPort,
      addresses: hosts.map((other) => `${other}:${port}`),
      expect: size,
      network: { pid: machine.pid, host },
      more: { operators: [{ name: operator.name, key: operator.key }], ...(await settingsFor(engine)) },
    });
    t.teardown(async () => {
      await node.stop('SIGKILL');
      if (!t.passing()) t.comment(`${host}:\n${node.output}`);
    });
    return node;
  };
  return { nodes: await Promise.all(hosts.map(makeNode)), hosts, outside, operator };
}
