/**
 * Tests which version real agents choose from an index with rollouts. The agents run no image, so the test
 * writes the facts of one into their Node.
 */
import { readFileSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import t, { type Test } from 'tap';
import { releasedCommits } from '../../../image/dev/released-versions.ts';
import { SimulatedFleet } from '../../../image/fleet/testing/simulated-fleet.ts';
import { firstSystem } from '../../../image/fleet/testing/simulated-site.ts';
import { Workshop } from '../../../image/fleet/testing/workshop.ts';
import type { RolloutAnswer } from '../../admin/protocol.ts';
import { servePuts } from '../../components/bucket/testing/put-server.ts';
import { systemAnnotation } from '../../components/nodes/system-facts.ts';
import { serve } from '../../components/rollout/testing/serve.ts';
import { until } from '../../testing/until.ts';
import { makeOperator } from './testing/kubectl.ts';
import { unpackReleasedProgram } from './testing/released.ts';
import { makeNodes } from './testing/test-cluster.ts';

t.setTimeout(600_000);
const slow = { timeout: 300_000 };

/** Offers 1.1 to all sites, 1.2 to the north, and 1.3 to the canary `shop-2`. Returns the update source. */
async function publish(t: Test, w: Workshop) {
  const fleet = new SimulatedFleet(w.at('.'), (await servePuts(t)).address, 2);
  for (const [version, selection] of [
    ['1.1', ''],
    ['1.2', ' --label region=north'],
    ['1.3', ' --canary shop-2'],
  ] as const) {
    await w.publish([await w.build(version)], { share: 0 });
    // Sites that already run the version let a rollout end at its second step.
    const machines = fleet.sites[0]!.report().machines.map((one) => ({
      ...one,
      system: { ...firstSystem, version },
    }));
    await fleet.report(() => ({ machines }));
    t.has(await fleet.run(`rollout ${version} --waves 100 --soak 0${selection}`), { code: 0, err: '' });
    if (version !== '1.3') t.match((await fleet.run(`rollout ${version}`)).out, /is done/);
  }
  const url = await serve(t, (request, response) =>
    readFile(path.join(w.source, request.url ?? '')).then(
      (file) => response.end(file),
      () => response.writeHead(404).end(),
    ),
  );
  return {
    url,
    channel: 'stable',
    root: JSON.parse(readFileSync(path.join(w.source, 'root/1.json'), 'utf8')),
  };
}

/** Returns the version that a cluster of one agent begins to install. */
async function choiceOf(
  t: Test,
  source: object,
  { program, more }: { program?: string; more?: object },
): Promise<string> {
  const { name, key, kubectl } = makeOperator(t, t.testdir());
  const options = { size: 1, expect: 1, api: true, more: { operators: [{ name, key }], ...more } } as const;
  const node = (await makeNodes(t, { ...options, programOf: () => program }))[0]!;
  node.start();
  const annotations = { [systemAnnotation]: JSON.stringify({ ...firstSystem, source }) };
  await until(
    'the Node has the facts',
    async () => {
      const metadata = { name: (await node.status()).self.name, annotations };
      const input = JSON.stringify({ apiVersion: 'v1', kind: 'Node', metadata });
      return (await kubectl(node, ['apply', '-f', '-'], { input })).code === 0;
    },
    120,
  );
  await until('the update is requested', () => node.request('update.rollout', { action: 'now' }));
  return await until(
    'the agent has chosen',
    async () => {
      const { text } = (await node.request('update.rollout', { action: 'status' })) as RolloutAnswer;
      return /installs version (\d\.\d)/.exec(text)?.[1] ?? null;
    },
    120,
  );
}

t.test('agents read an index with rollouts', slow, async (t) => {
  const w = new Workshop(t);
  const source = await publish(t, w);
  t.jobs = 3;
  t.test('0.5.0 takes no version that is for another label or canary', slow, async (t) => {
    const program = unpackReleasedProgram(t, releasedCommits['0.5.0'], w.at('.'));
    if (program !== null) t.equal(await choiceOf(t, source, { program }), '1.1');
  });
  for (const [site, label, version] of [
    ['shop-1', 'region=north', '1.2'],
    ['shop-2', 'region=south', '1.3'],
  ]) {
    t.test(`${site} with ${label} takes ${version}`, slow, async (t) => {
      const more = { addons: { fleet: { enabled: true, site, labels: [label] } } };
      t.equal(await choiceOf(t, source, { more }), version);
    });
  }
});
