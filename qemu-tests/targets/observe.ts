/** Uses `kubectl top` and the addons `alerts`, `dashboard` and `monitoring` on one booted machine. */

import { once } from 'node:events';
import { createServer, type IncomingMessage } from 'node:http';
import https from 'node:https';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import type { Forward } from '../../image/local/qemu/lab/gateway.ts';
import { Lab } from '../../image/local/qemu/lab/lab.ts';
import { waitForCluster } from '../../image/local/qemu/lab/observe.ts';
import { waitUntil } from '../../image/local/qemu/lab/wait.ts';
import { openImage } from '../../image/local/qemu/machine/image.ts';
import type { Machine } from '../../image/local/qemu/machine/machine.ts';
import { unlessCreated } from '../demo/site.ts';
import { copyOperatorKey, kubectl, writeKubeconfig } from '../kubectl-command.ts';
import { trivet } from '../trivet-command.ts';

interface Webhook extends AsyncDisposable {
  readonly port: number;
  readonly received: () => string;
}

interface Subject {
  readonly machine: Machine;
  readonly forward: Forward;
  readonly kubeconfig: string;
  /** The machine must reach it as the gateway's web server. */
  readonly webhook: Webhook;
}

const limitSeconds = 2400;
const queryPath = '/api/v1/namespaces/kube-system/services/trivet-monitoring:http/proxy/api/v1/query';
/** The agent's sandbox and cgroups v2 could hide the sources of these series. */
const queries = [
  'min(max_over_time(up[1h])) == 1',
  'container_memory_working_set_bytes{namespace="default"} > 0',
  'container_network_receive_bytes_total{namespace="default"} > 0',
  'node_filesystem_size_bytes > 0',
  'node_disk_written_bytes_total > 0',
  'trivet_data_written_bytes_total > 0',
  'node_systemd_unit_state{state="active"} == 1',
  'instance:node_cpu_utilisation:rate5m',
];

/** @returns the seconds from power-on until all of them have worked. */
export async function observe(imageFile: string, directory: string): Promise<number> {
  const image = openImage(imageFile);
  await using webhook = await openWebhook();
  const lab = Lab.open({ image, memoryMebibytes: 1024, directory: `${directory}/observe` });
  try {
    const [forward] = (await lab.addGateway(1, webhook.port)).forwards as [Forward];
    const machine = await lab.addMachine();
    const startedAt = performance.now();
    await machine.powerOn();
    await waitForCluster([machine], limitSeconds);
    const keys = copyOperatorKey(lab.directory);
    const kubeconfig = await waitUntil({ what: 'the API answers', limitSeconds }, () =>
      writeKubeconfig(forward, `${lab.directory}/kubeconfig`, keys),
    );
    await observeMachine({ machine, forward, kubeconfig, webhook });
    return (performance.now() - startedAt) / 1000;
  } finally {
    await lab.close();
  }
}

async function openWebhook(): Promise<Webhook> {
  let received = '';
  const server = createServer((request, response) =>
    request.on('data', (piece) => (received += piece)).on('end', () => response.end()),
  );
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as AddressInfo;
  return { port, received: () => received, [Symbol.asyncDispose]: () => server[Symbol.asyncDispose]() };
}

async function observeMachine({ machine, forward, kubeconfig, webhook }: Subject): Promise<void> {
  const ask = (words: string) => trivet([...words.split(' '), '--socket', machine.adminSocket]);
  const expect = (what: string, pattern: RegExp, read: () => Promise<string>) =>
    waitUntil({ what, limitSeconds, pauseMilliseconds: 5_000, report: () => machine.report() }, async () => {
      const found = await read();
      if (!pattern.test(found)) throw new Error(found);
      process.stderr.write(`ok: ${what}\n`);
      return found;
    });
  await expect('the dashboard knows its forwarded port', /^/, async () => {
    const entry = `${JSON.parse(await ask('status --json')).self.name}=127.0.0.1:${forward.dashboardPort}`;
    const words = `-n kube-system create configmap trivet-dashboard --from-literal=${entry}`;
    return await kubectl(kubeconfig, words.split(' ')).catch(unlessCreated);
  });
  await expect('a pod is created', /^/, () =>
    kubectl(kubeconfig, ['run', 'page', '--image=trivet.local/page:1']).catch(unlessCreated),
  );
  const enable = (addon: string) =>
    expect(`trivet enable ${addon}`, /./, () => ask(`enable ${addon} --timeout 0`));
  await enable('dashboard');
  await enable('alerts --set webhook=http://10.77.0.2/ --set delaySeconds=60');
  for (const kind of ['nodes', 'pods'])
    await expect(`kubectl top ${kind}`, /\d+m .*\d+Mi/, () => kubectl(kubeconfig, ['top', kind]));
  await expect('an alert names the development keys', /development keys/, async () => webhook.received());
  await expect('the dashboard shows the application', /"applications":.*"name":"page"/, async () => {
    const { link } = JSON.parse(await ask('dashboard --json'));
    const ca = await ask('site-ca');
    const request = (method: string, path: string, token = '') =>
      fetchText({
        host: '127.0.0.1',
        port: forward.dashboardPort,
        ca,
        method,
        path,
        headers: { authorization: `Bearer ${token}` },
      });
    if (!(await request('GET', '/')).includes('<script')) return 'the page is missing';
    const { session } = JSON.parse(await request('POST', '/api/session', link.split('=')[1]));
    return await request('GET', '/api/site', session);
  });
  await enable('monitoring');
  for (const query of queries)
    await expect(query, /"result":\[\{/, () =>
      kubectl(kubeconfig, ['get', '--raw', `${queryPath}?query=${encodeURIComponent(query)}`]),
    );
  await expect('all addons run', /^(?!.*problem:)/s, () => ask('addons'));
}

async function fetchText(options: https.RequestOptions): Promise<string> {
  const request = https.request({ ...options, signal: AbortSignal.timeout(60_000) }).on('error', () => {});
  const [response] = (await once(request.end(), 'response')) as [IncomingMessage];
  return await text(response);
}
