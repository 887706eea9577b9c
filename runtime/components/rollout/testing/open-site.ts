/** A real API and the real rollout in virtual time, with simulated machines. */

import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import type { Test } from 'tap';
import type { Problem } from '../../../base/problems/problem.ts';
import { resources } from '../../../kubernetes/client/object-ref.ts';
import { clock, until as untilVirtual } from '../../../kubernetes/controllers/testing/virtual-time.ts';
import { signDocument } from '../../../machine/updates/source/signed-document.ts';
import { makeKey, makeRoot, type RootKeys } from '../../../machine/updates/source/testing/source-keys.ts';
import { openTestSite } from '../../testing/test-site.ts';
import { runRollout } from '../run-rollout.ts';
import { readSource } from '../source.ts';
import { type MachineOptions, SimulatedMachine } from './simulated-machine.ts';

const hash = 'a'.repeat(64);
const keys: RootKeys = { root: [makeKey()], index: makeKey(), image: makeKey() };

/** The read of a source that began last. It uses a real socket, so the clock waits for it. */
let reading: Promise<unknown> = Promise.resolve();

/** Lets virtual time pass until the condition holds. */
export const until: typeof untilVirtual = (expected, condition, limitSeconds = 4 * 3_600) =>
  untilVirtual(expected, () => reading.then(condition), limitSeconds);

/** Serves an update source whose index the test can change. */
async function openSource(t: Test, protocolOf: MachineOptions['protocolOf']) {
  let number = 0;
  let reads = 0;
  let index = '';
  let paused = false;
  /** Takes effect with the next `publish`. */
  const setPaused = (value: boolean): void => {
    paused = value;
  };
  const publish = (...versions: readonly string[]): void => {
    number += 1;
    const content = {
      format: 'trivet-index-1',
      channel: 'stable',
      number,
      paused,
      date: '2026-12-24T12:00:00Z',
      versions: versions.map((version) => ({
        name: 'kitchen',
        architecture: 'x86_64',
        target: 'cloud',
        version,
        protocol: protocolOf?.(version),
        file: { path: `files/${hash}.update`, sizeBytes: 1, sha256: hash },
      })),
    };
    index = JSON.stringify(signDocument(content, [keys.index]));
  };
  /** The headers of each answer. */
  const served = { headers: (): Record<string, string> => ({}) };
  const server = createServer((request, response) => {
    const isIndex = request.url === '/updates/stable.json';
    if (isIndex) reads += 1;
    response.writeHead(isIndex ? 200 : 404, served.headers()).end(isIndex ? index : '');
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  t.teardown(() => server.close());
  const { port } = server.address() as AddressInfo;
  return { publish, setPaused, served, countReads: () => reads, url: `http://127.0.0.1:${port}/updates/` };
}

/** Opens a cluster of three simulated machines that is led by `n1`. */
export async function openSite(
  t: Test,
  isGood: (version: string) => boolean,
  more: Partial<MachineOptions> = {},
) {
  const { client, log, openTerm } = await openTestSite(t, { isVirtual: true });
  const source = await openSource(t, more.protocolOf);
  const problems: Problem[] = [];
  const started: string[] = [];
  const facts = { url: source.url, channel: 'stable', root: makeRoot(1, keys) };
  const machines: SimulatedMachine[] = [];
  for (const name of ['n1', 'n2', 'n3']) {
    await client.create(resources.nodes, { kind: 'Node', apiVersion: 'v1', metadata: { name } });
    const onStart = (version: string): void => void started.push(`${name} ${version}`);
    machines.push(
      new SimulatedMachine({ name, client, clock, log, source: facts, isGood, onStart, ...more }),
    );
  }
  t.teardown(() => {
    for (const machine of machines) machine.stop();
  });
  /** Starts the rollout, as if a new node had taken it over.  */
  const lead = (windows: readonly string[] = []) => {
    const term = openTerm();
    void runRollout(term, {
      health: async () => ({ health: problems }),
      startedAtMilliseconds: Number.NEGATIVE_INFINITY,
      cluster: () => ({
        id: 'c',
        isHighlyAvailable: machines.every(({ isOnline }) => isOnline),
        members: machines.map(({ name, isOnline }) => {
          return { name, isOnline, role: 'voter', isLeader: name === 'n1' };
        }),
      }),
      settings: () => ({
        automatic: true,
        windows,
        timeZone: 'UTC',
        rules: { drainMilliseconds: 900_000, isStrict: false, settleMilliseconds: 600_000 },
      }),
      read: ({ url, channel, root }, { roots, indexNumber }) => {
        const read = readSource({ url, channel, firstRoot: root, knownRoots: roots, indexNumber });
        reading = Promise.allSettled([read]);
        return read;
      },
    });
    return term;
  };
  return { client, source, machines, started, problems, lead };
}
