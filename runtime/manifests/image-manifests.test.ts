import { writeFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { stringAt } from '../apiserver/objects/read-path.ts';
import { resources } from '../controllers/client/places.ts';
import { openInformers } from '../controllers/machinery/informers.ts';
import { openContext } from '../controllers/open-context.ts';
import { openCluster } from '../controllers/testing/open-cluster.ts';
import { createLog } from '../logging/log.ts';
import { systemAnnotation } from '../rollout/system-facts.ts';
import { fastClock } from '../rollout/testing/fast-clock.ts';
import { until } from '../testing/until.ts';
import { openManifests } from './image-manifests.ts';
import { imageInventory, inventoryPlace } from './inventory.ts';

/** Outside of the test, because the test's own directory has the datastore. */
const directory = t.testdir();

t.test('only the list of the highest version counts, whichever machine leads', async (t) => {
  const { client, server } = await openCluster(t);
  for (const name of ['default', 'kube-system'])
    await client.create(resources.namespaces, { apiVersion: 'v1', kind: 'Namespace', metadata: { name } });
  const log = createLog(() => {});
  /** Opens a machine with an image of this version, whose list has one ConfigMap. */
  const openMachine = async (name: string, version: string) => {
    const file = path.join(directory, `${version}.json`);
    const items = [{ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: `v${version}` } }];
    writeFileSync(file, JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));
    const image = { name: 'kitchen', version };
    let checks = 0;
    const nodeName = (): string => {
      checks += 1;
      return name;
    };
    const manifests = openManifests({ server, nodeName, log, image, file });
    await client.create(resources.nodes, { apiVersion: 'v1', kind: 'Node', metadata: { name } });
    /** Publishes the facts of the image that the machine runs. */
    const publish = async (running: string, hash: string | null): Promise<void> => {
      const more = { architecture: 'x86_64', target: 'cloud', state: 'good', other: null, problem: null };
      const facts = { ...image, version: running, ...more, source: null, manifests: hash ?? '' };
      const annotations = { [systemAnnotation]: JSON.stringify(facts) };
      await client.patch(
        { ...resources.nodes, namespace: '', name },
        { kind: 'merge', body: { metadata: { annotations } } },
      );
    };
    await publish(version, manifests.hash);
    const lead = (): AbortController => {
      const term = new AbortController();
      const surroundings = { clock: fastClock(200), random: Math.random, log, signal: term.signal };
      const informers = openInformers({ client, ...surroundings });
      manifests.lead({ ...openContext({ server, ...surroundings }), informers }, server);
      t.teardown(() => term.abort());
      return term;
    };
    return { hash: manifests.hash, checks: () => checks, lead, publish, warnings: manifests.warnings };
  };
  const [old, updated] = [await openMachine('n1', '1'), await openMachine('n2', '2')];
  const has = async (name: string): Promise<boolean> =>
    (await client.find({ ...resources.configMaps, namespace: 'default', name })) !== null;
  const origin = async (): Promise<string> =>
    stringAt(await client.find(inventoryPlace(imageInventory)), 'data', 'origin');

  const term = updated.lead();
  await until('the new list is applied', () => has('v2'));
  term.abort();
  const second = old.lead();
  await until('the older machine has led for a while', () => old.checks() > 3);
  t.notOk(await has('v1'));
  t.equal(await origin(), 'kitchen 2');
  await updated.publish('1', old.hash);
  await until(
    'after a fallback, the old list is applied again',
    async () => (await has('v1')) && !(await has('v2')),
  );
  t.equal(await origin(), 'kitchen 1');
  t.same(await old.warnings(), []);
  second.abort();
  // The API refuses the name v3X, because it has a capital letter.
  (await openMachine('n3', '3X')).lead();
  const [warning] = await until('every node warns', async () => {
    const warnings = await old.warnings();
    return warnings.length > 0 && warnings;
  });
  t.match(warning, /^Not applied from the manifests: ConfigMap default\/v3X: .*lowercase/);
});
