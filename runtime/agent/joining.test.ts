import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t, { type Test } from 'tap';
import { dispatch } from '../admin/methods.ts';
import type { ClusterStatus, Formation } from '../admin/protocol.ts';
import { createLog } from '../base/logging/log.ts';
import { type ConfigPaths, loadConfig } from '../config/load.ts';
import { joinFile, memberFile } from '../config/member-file.ts';
import { Joining } from './joining.ts';
import { agentMethods } from './methods.ts';

const token = `t1-${'0'.repeat(8)}-${'1'.repeat(32)}-${'2'.repeat(32)}`;
const introduction = { clusterName: 'edge', clusterId: '0'.repeat(16), caCertificate: '', objection: null };
const found = { kind: 'found' as const, introduction, at: { host: '192.0.2.1', port: 7443 } };

const bootFile = (home: string): string => path.join(home, 'trivet.yaml');

/**
 * Creates a `Joining` with a simulated cluster and core.
 * @param steps the core's successive answers about the progress of joining
 * @param meanwhile called while the node stops
 */
function handler(t: Test, steps: readonly Formation[], meanwhile: (home: string) => void = () => {}) {
  const home = t.testdir({});
  const image = path.join(home, 'config.yaml');
  writeFileSync(image, JSON.stringify({ dataDirectory: home, discovery: { addresses: ['192.0.2.9'] } }));
  const paths: ConfigPaths = { image, bootPartition: bootFile(home), collected: null, credentials: null };
  let loaded = loadConfig(paths);
  let [step, restarts] = [0, 0];
  const joining = new Joining({
    log: createLog(() => {}),
    loaded: () => loaded,
    status: async () => ({ self: { id: 'n', name: 'n', state: 'waiting' } }) as unknown as ClusterStatus,
    formation: async () => steps[Math.min(step++, steps.length - 1)]!,
    restart: async (change) => {
      meanwhile(home);
      change();
      loaded = loadConfig(paths);
      restarts += 1;
    },
    find: async () => found,
  });
  const told: unknown[] = [];
  const params = { addresses: ['192.0.2.1', '192.0.2.2:7000'], token, timeoutSeconds: 60 };
  const call = { method: 'join', operator: null, emit: (event: unknown) => told.push(event) };
  const { signal } = new AbortController();
  const handlers = agentMethods.serveSome({ join: (valid, asked) => joining.serve(valid, asked) });
  const join = (more: object = {}) =>
    dispatch(handlers, { ...call, params: { ...params, ...more }, signal })!;
  return { home, told, join, restarts: () => restarts, config: () => loaded.config };
}

const notYet = (reason: string): Formation => ({ isMember: false, reason, isRefused: false });
const member: Formation = { isMember: true, reason: '', isRefused: false };

t.test('Joining writes the configuration with all known addresses, and reports each step once', async (t) => {
  const { home, told, join, config } = handler(t, [notYet('Looking.'), notYet('Looking.'), member]);
  t.match(await join(), { clusterName: 'edge', clusterId: '0'.repeat(16), already: false });
  t.match(config(), {
    cluster: { name: 'edge', token },
    discovery: { addresses: [/^192\.0\.2\.1$/, '192.0.2.2:7000', /^192\.0\.2\.9$/] },
  });
  t.same(told, [
    { text: `The cluster "edge" (${'0'.repeat(16)}) is at 192.0.2.1:7443: joining it.` },
    { text: 'Looking.' },
  ]);
  t.match(readFileSync(joinFile(home), 'utf8'), /^# Written by "trivet join"\.\ncluster:\n {2}name: edge\n/);
});

t.test('Joining removes its configuration again if the cluster refuses the machine', async (t) => {
  const refusal = { isMember: false, reason: 'This token was used by node 1.', isRefused: true };
  const { home, join, restarts, config } = handler(t, [notYet('Looking.'), refusal]);
  await t.rejects(join(), {
    code: 'refused',
    message: 'This token was used by node 1. This machine waits as before.',
  });
  t.notOk(existsSync(joinFile(home)));
  t.equal(config().cluster, undefined);
  t.equal(restarts(), 2);
});

t.test('Joining removes its configuration again if another source contradicts it', async (t) => {
  const over = 'cluster: { name: late, secret: 0123456789abcdef }\n';
  const { home, join } = handler(t, [member], (directory) => writeFileSync(bootFile(directory), over));
  await t.rejects(join(), {
    code: 'configured',
    message: /contradicts this request: .*cluster\.secret: cannot be set together with cluster\.token/,
  });
  t.notOk(existsSync(joinFile(home)));
});

t.test('Joining refuses if the machine has become a member of another cluster meanwhile', async (t) => {
  const own = { clusterName: 'other', clusterId: '1'.repeat(16) };
  const { home, join, config } = handler(t, [member], (directory) =>
    writeFileSync(memberFile(directory), JSON.stringify(own)),
  );
  await t.rejects(join(), {
    code: 'otherCluster',
    message: /is a member of the cluster "other" \(1{16}\) already.*trivet remove-node /,
  });
  t.notOk(existsSync(joinFile(home)), 'the configuration must not name a different cluster than the data');
  t.equal(config().cluster, undefined);
});

t.test('Joining refuses invalid parameters, and a second request while one runs', async (t) => {
  const { join } = handler(t, [notYet('Looking.'), member]);
  const first = join();
  await t.rejects(join(), { code: 'busy' });
  await first;
  for (const bad of [
    { addresses: [] },
    { addresses: ['a b'] },
    { token: 'x' },
    { timeoutSeconds: 0 },
    { token: 7 },
  ])
    await t.rejects(join(bad), { code: 'invalid', message: /^(addresses|token|timeoutSeconds)/ });
});
