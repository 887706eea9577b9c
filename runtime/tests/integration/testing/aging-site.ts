/** Three agents with addons, a CronJob and an Ingress, whose clocks follow a `Calendar`. */
import { once } from 'node:events';
import { mkdirSync, mkdtempDisposableSync, writeFileSync } from 'node:fs';
import net from 'node:net';
import { tmpdir } from 'node:os';
import path from 'node:path';
import type { Test } from 'tap';
import { openCache } from '../../../../image/base/cache/cache.ts';
import { provideAddonImages } from '../../../../image/local/up/node-programs.ts';
import { objectOf } from '../../../components/ingress/testing/objects.ts';
import { forwardingTable } from '../../../kubernetes/network/boundary/forwarding-rules.ts';
import { Command } from '../../../testing/command.ts';
import { homeEnvironment, kubectlCommand, runtimeCommand } from '../../../testing/commands.ts';
import { freePorts } from '../../../testing/free-ports.ts';
import { until } from '../../../testing/until.ts';
import { openCalendar } from './calendar.ts';
import { makePerson } from './person.ts';
import { makeNodes, type TestNode, untilHighlyAvailable } from './test-cluster.ts';

export type AgingSite = Awaited<ReturnType<typeof foundSite>>;

export const shopHost = 'shop.example.net';
/** The repository keeps one backup for each of this many months. */
export const keptBackups = 3;

const template = { spec: { containers: [{ name: 'sum', image: 'sum' }], restartPolicy: 'Never' } };
const objects = [
  objectOf('batch/v1', 'CronJob', 'nightly', {
    spec: { schedule: '0 4 * * *', concurrencyPolicy: 'Replace', jobTemplate: { spec: { template } } },
  }),
  objectOf('networking.k8s.io/v1', 'Ingress', 'shop', {
    spec: { ingressClassName: 'trivet', rules: [{ host: shopHost }], tls: [{ secretName: 'shop' }] },
  }),
];

/** Stands in for the helper, through which each machine with images writes its firewall. */
async function acceptRules(t: Test): Promise<string> {
  // The path of a socket may have only 107 bytes, so it is not in the test's directory.
  const { path: directory, remove } = mkdtempDisposableSync(path.join(tmpdir(), 'trivet-'));
  t.teardown(remove);
  const socket = path.join(directory, 'helper');
  const answer = { ok: true, text: `${forwardingTable} 1\n` };
  const server = net.createServer((connection) => {
    connection.on('error', () => {}).resume();
    connection.end(`${JSON.stringify(answer)}\n`);
  });
  t.teardown(() => void server.close());
  await once(server.listen(socket), 'listening');
  return socket;
}

/** `founder` makes both CAs. All machines then run the previous release, and at last this version. */
export async function foundSite(t: Test, founder: string, previous: string) {
  const calendar = openCalendar(t);
  const { home, publicKey } = makePerson(t, 'ada');
  const images = await provideAddonImages(openCache());
  const helper = await acceptRules(t);
  const free = await freePorts(9);
  const portsOf = (index: number) => {
    const [metrics = 0, dashboard = 0, registry = 0] = free.slice(3 * index);
    return { metrics, dashboard, registry };
  };
  const more = { operators: [{ name: 'ada', key: publicKey }], containers: { images, helper } };
  const nodes = await makeNodes(t, {
    size: 3,
    api: true,
    environment: calendar.environment,
    programOf: () => founder,
    moreOf: (index) => ({ ...more, node: { name: `node-${index + 1}`, containers: 'off' } }),
  });
  const first = nodes[0]!;
  const env = homeEnvironment(home);
  const trivet = runtimeCommand.with({ cwd: home, env: { ...env, ...calendar.environment } });
  const operate = (words: string, node = first) => trivet.output(`${words} --server ${node.address}`);
  /** Writes a kubeconfig, as the operator does on that day. */
  const newKubeconfig = async (name: string, options = '', node: TestNode = first) => {
    await operate(`kubeconfig --api-port ${node.apiPort} --force --out ${name} ${options}`.trim(), node);
    return { file: path.join(home, name), kubectl: kubectlCommand(path.join(home, name), env) };
  };
  const write = (name: string, text: string): string => {
    writeFileSync(path.join(home, name), text);
    return path.join(home, name);
  };

  for (const node of nodes) node.start();
  await untilHighlyAvailable(nodes, 120);
  const asFounder = new Command('trivet', [founder], { cwd: home, env, suffix: ['--server', first.address] });
  const words = `kubeconfig --api-port ${first.apiPort} --force --out founder`;
  await until('the founder gives a kubeconfig', () => asFounder.output(words).then(() => true));
  const kubectl = kubectlCommand(path.join(home, 'founder'), env);
  const list = write('objects', JSON.stringify({ apiVersion: 'v1', kind: 'List', items: objects }));
  await until('the objects exist', () => kubectl.output(`apply --validate=false -f ${list}`));
  await asFounder.output('enable certificates');
  await until('the site has its CA', () => kubectl.output('get secret shop'));
  await Promise.all(nodes.map((node) => node.stop('SIGTERM')));
  for (const node of nodes) {
    node.runBy(previous);
    node.start();
  }
  await untilHighlyAvailable(nodes, 120);
  const original = await until('the operator gets a kubeconfig', () => newKubeconfig('original'));

  const repository = path.join(first.directory, 'backups');
  mkdirSync(repository);
  const retention = { keepLast: 1, keepDaily: 0, keepWeekly: 0, keepMonthly: keptBackups };
  await Promise.all(nodes.map((node) => node.stop('SIGTERM')));
  for (const [index, node] of nodes.entries()) {
    const { metrics, dashboard, registry } = portsOf(index);
    node.configure({
      api: { address: '127.0.0.1', port: node.apiPort, metricsPort: metrics },
      addons: {
        backup: { enabled: true, repository: `node-1:${repository}`, ...retention },
        dashboard: { enabled: true, port: dashboard },
        registry: { enabled: true, port: registry },
      },
    });
    node.runBy(undefined);
    node.start();
  }
  await untilHighlyAvailable(nodes, 120);
  return { calendar, nodes, portsOf, trivet, operate, newKubeconfig, write, original, home };
}
