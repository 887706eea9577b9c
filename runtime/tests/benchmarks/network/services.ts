/** Measures what a Service costs a request, and how fast one change takes effect among many Services. */
import { once } from 'node:events';
import { resources } from '../../../kubernetes/client/object-ref.ts';
import { object } from '../../../kubernetes/network/testing/lab.ts';
import { until } from '../../../testing/until.ts';
import { median } from '../statistics.ts';
import { type Bench, type Row, ratioRow, type Target } from './bench.ts';

const minRatio = 0.95;
const changes = 20;
const creationsAtOnce = 50;
/** For each message, opens new connections until the backend answers with this port. */
const poller = `process.on('message', async (port) => {
    const ask = () => new Promise((resolve) => require('node:http')
      .get({ host: process.argv[1], agent: false }, (answer) => answer.on('data', resolve)).on('error', resolve));
    while (Number(await ask()) !== port) await require('node:timers/promises').setTimeout(2);
    process.send(port);
  });`;

export async function measureServices(bench: Bench): Promise<readonly Row[]> {
  const address = await createService(bench, 'measured', bench.backend.split(':').slice(0, 1));
  await until('the Service answers', async () => (await bench.node.get(address)) === '81');
  const rows: Row[] = [];
  for (const isFromPod of [true, false])
    for (const closes of [false, true])
      rows.push(await compareWithDirect(bench, address, { closes, isFromPod }));
  const change = await openChanger(bench, address);
  let count = 1;
  for (const wanted of [1_000, 10_000]) {
    const fill = async (): Promise<void> => {
      while (count < wanted)
        await createService(bench, `other-${count++}`, ['10.42.2.2', '10.42.2.3', '10.42.2.4']);
    };
    await Promise.all(Array.from({ length: creationsAtOnce }, fill));
    // This change waits until the node has written all new Services.
    await change();
    const times: number[] = [];
    while (times.length < changes) times.push(await change());
    rows.push({
      name: `one change among ${wanted.toLocaleString('en')} Services`,
      value: `median ${Math.round(median(times))} ms, at most ${Math.round(Math.max(...times))} ms`,
    });
  }
  return rows;
}

async function compareWithDirect(
  { compare, backend }: Bench,
  address: string,
  how: Pick<Target, 'closes' | 'isFromPod'>,
): Promise<Row> {
  const [, service] = await compare([backend, address].map((host) => ({ url: `http://${host}/`, ...how })));
  const name = `Service / direct, from ${how.isFromPod ? 'a pod' : 'the node'}, ${how.closes ? 'new' : 'open'} connections`;
  return ratioRow(name, service!, minRatio);
}

/** The returned function gives the milliseconds from a request to the API until a pod sees its effect. */
async function openChanger({ node, client }: Bench, address: string): Promise<() => Promise<number>> {
  await node.startPod('poller');
  const child = await node.runInPod('poller', poller, [address]);
  const slice = { ...resources.endpointSlices, namespace: 'default', name: 'measured' };
  let port = 81;
  return async () => {
    port = port === 81 ? 82 : 81;
    const beganMilliseconds = performance.now();
    await client.patch(slice, { kind: 'merge', body: { ports: [{ name: '', port }] } });
    child.send(port);
    await once(child, 'message', { signal: AbortSignal.timeout(120_000) });
    return performance.now() - beganMilliseconds;
  };
}

/** Leads to another port than direct connections, so that the two never compete for source ports. */
async function createService({ client }: Bench, name: string, addresses: readonly string[]): Promise<string> {
  const service = await client.create(
    resources.services,
    object('Service', name, { spec: { ports: [{ port: 80 }] } }),
  );
  const slice = object('EndpointSlice', name, {
    metadata: { name, namespace: 'default', labels: { 'kubernetes.io/service-name': name } },
    addressType: 'IPv4',
    ports: [{ name: '', port: 81 }],
    endpoints: addresses.map((address) => ({ addresses: [address] })),
  });
  await client.create(resources.endpointSlices, slice);
  return service.spec?.clusterIP ?? '';
}
