/** Starts one agent without containers, directly on this machine's loopback. This needs no root. */
import { spawn } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import type { AddressInfo } from 'node:net';
import path from 'node:path';
import { unitEnvironment } from './agent-environment.ts';
import { agentDirectory, agentSettings, type ClusterPlan, nodeName, pathsOf } from './cluster-plan.ts';
import { anyPort, listen } from './forwarded-ports.ts';
import type { ControlledCluster } from './local-cluster.ts';
import { SupervisedProgram } from './supervised-program.ts';

export async function startApiOnly(plan: ClusterPlan): Promise<ControlledCluster> {
  const { system, disks, logs } = pathsOf(plan.directory);
  const name = nodeName(0);
  const sockets = [await listen(anyPort(0)), await listen(anyPort(0))];
  const [apiPort = 0, peerPort = 0] = sockets.map((socket) => (socket.address() as AddressInfo).port);
  for (const socket of sockets) socket.close();
  const file = path.join(disks, 'trivet.json');
  const configure = (ofRecipe: ClusterPlan['settings']): void => {
    const shared = agentSettings({ ...plan, settings: ofRecipe }, 0);
    const settings = {
      ...shared,
      api: { ...shared.api, address: '127.0.0.1', port: apiPort },
      peers: { address: '127.0.0.1', port: peerPort },
      // The path of a socket has at most 107 bytes, and the cluster's directory may be longer.
      admin: { socket: '/proc/self/cwd/admin.sock' },
      datastore: { ...shared.datastore, etcdApi: { socket: '/proc/self/cwd/etcd.sock' } },
      dataDirectory: path.join(disks, name),
    };
    writeFileSync(file, JSON.stringify(settings, null, 2), { mode: 0o600 });
  };
  configure(plan.settings);
  const command = [
    process.execPath,
    path.join(system, agentDirectory, 'trivet.cjs'),
    'agent',
    '--config',
    file,
  ];
  const agent = new SupervisedProgram(path.join(logs, `${name}-agent.log`), (log) =>
    // The kernel kills the agent when this process ends.
    spawn('setpriv', ['--pdeathsig', 'KILL', ...command], {
      cwd: disks,
      stdio: ['ignore', log, log],
      env: { PATH: process.env.PATH, ...unitEnvironment() },
    }),
  );
  let isOn = true;
  return {
    endpoints: [{ name, apiPort, peerPort }],
    ports: [],
    apiPort,
    floating: null,
    isOn: () => isOn,
    forward: () => Promise.reject(new Error('Only the API runs, so no port can be published.')),
    async off() {
      isOn = false;
      await agent.stop();
    },
    async on() {
      isOn = true;
      agent.start();
    },
    add: () =>
      Promise.reject(
        new Error('Only the API runs, on one node. For more nodes, start a cluster with: sudo trivet up'),
      ),
    async restart(settings, whileOff) {
      await agent.stop();
      whileOff();
      configure(settings);
      if (isOn) agent.start();
    },
    programs: () => [agent],
    [Symbol.asyncDispose]: () => agent.stop(),
  };
}
