/** The demo's application: a page that three machines show, and visitors who notice each outage. */
import path from 'node:path';
import { createInterface } from 'node:readline';
import type { Gateway } from '../../image/local/qemu/lab/gateway.ts';
import { askInfo, findForward } from '../../image/local/qemu/lab/observe.ts';
import { waitUntil } from '../../image/local/qemu/lab/wait.ts';
import type { Machine } from '../../image/local/qemu/machine/machine.ts';
import { PageLoad, type PageSource, requestPage, summarize } from '../../runtime/testing/page-load.ts';
import { startKubectl } from '../kubectl-command.ts';

/** The machine's name, the name of its Node, and the port of the host that leads to its page. */
export interface PageMachine {
  readonly name: string;
  readonly nodeName: string;
  readonly port: number;
}

export interface Outage {
  readonly requests: number;
  readonly failures: number;
  readonly outageSeconds: number;
  /** The time from the power cut until three replicas ran on the other machines. */
  readonly replicaSeconds: number;
}

export const manifest = path.join('qemu-tests', 'demo', 'page.yaml');
const replicas = 3;
/** The number of requests per second to each address. An emulated machine needs long for a TLS handshake. */
const requestsPerSecond = { http: 20, https: 4 };
const patienceMilliseconds = 3_000;
const steadyAnswers = 10;
/** The limits are long, because other programs may keep the host busy. */
export const startLimitSeconds = 1_200;
const repairLimitSeconds = 900;
const watchPauseMilliseconds = 500;

export function findPages(gateway: Gateway, machines: readonly Machine[]): Promise<readonly PageMachine[]> {
  return Promise.all(
    machines.map(async (machine) => ({
      name: machine.name,
      nodeName: (await askInfo(machine)).name,
      port: (await findForward(gateway, machine)).pagePort,
    })),
  );
}

/** Waits until every machine answers several visitors in a row. @returns what each one shows. */
export async function waitForPage(
  machines: readonly PageSource[],
  limitSeconds = startLimitSeconds,
): Promise<readonly string[]> {
  const pages: string[] = [];
  for (const source of machines) {
    const what = `${source.name} shows the page`;
    let inRow = 0;
    const page = await waitUntil({ what, limitSeconds, pauseMilliseconds: 250 }, async () => {
      const answer = await requestPage(source, patienceMilliseconds);
      inRow = answer === null ? 0 : inRow + 1;
      // Failed handshakes would slow down the machine that is still starting its ingress.
      if (answer === null) await new Promise((resolve) => setTimeout(resolve, 1_500));
      return inRow >= steadyAnswers ? answer : null;
    });
    pages.push(page.trim());
  }
  return pages;
}

/**
 * Requests the page from all `sources`, and calls `cut`, which must switch off the machine `lost`, and
 * resolve with a sentence about the result. Measures how many requests fail, except those to that machine.
 */
export async function measureOutage(
  kubeconfig: string,
  machines: readonly PageMachine[],
  lost: string,
  cut: () => Promise<string>,
  sources: readonly PageSource[] = machines,
): Promise<Outage> {
  const others = machines.filter(({ name }) => name !== lost);
  const load = new PageLoad(
    sources,
    requestsPerSecond[sources[0]?.tls ? 'https' : 'http'],
    patienceMilliseconds,
  );
  try {
    await new Promise((resolve) => setTimeout(resolve, 3_000));
    const before = summarize(load.since(sources.map(({ name }) => name)));
    if (before.failures > 0)
      process.stdout.write(`${before.failures} of ${before.requests} requests failed before the power cut\n`);
    const cutAtMilliseconds = performance.now();
    const tell = (text: string): void =>
      void process.stdout.write(
        `${((performance.now() - cutAtMilliseconds) / 1_000).toFixed(1).padStart(6)} s  ${text}\n`,
      );
    tell(await cut());
    const nodeNames = others.map(({ nodeName }) => nodeName);
    await untilReplicasReady(kubeconfig, nodeNames, tell);
    const replicaSeconds = (performance.now() - cutAtMilliseconds) / 1_000;
    const remaining = sources.filter(({ name }) => name !== lost);
    await waitForPage(remaining);
    await load.stop();
    const requests = load.since(
      remaining.map(({ name }) => name),
      cutAtMilliseconds,
    );
    const failed = requests.filter(({ page }) => page === null);
    const seconds = new Set(
      failed.map(({ startedAtMilliseconds }) =>
        Math.floor((startedAtMilliseconds - cutAtMilliseconds) / 1_000),
      ),
    );
    if (failed.length > 0)
      process.stdout.write(`requests failed in these seconds after the cut: ${[...seconds].join(', ')}\n`);
    return { ...summarize(requests), replicaSeconds };
  } finally {
    await load.stop();
  }
}

/**
 * Resolves when three replicas are ready on these nodes. One `kubectl --watch` follows all changes, because
 * repeated requests would take processor time from the replicas. The command ends when the node that it asks
 * has no leader, and is then started again. Rejects after `repairLimitSeconds`.
 */
async function untilReplicasReady(
  kubeconfig: string,
  nodeNames: readonly string[],
  tell: (text: string) => void,
): Promise<void> {
  const limit = AbortSignal.timeout(repairLimitSeconds * 1_000);
  const told = new Set<string>();
  const tellOnce = (text: string): void => {
    if (!told.has(text)) tell(text);
    told.add(text);
  };
  while (!(await watchReplicas(kubeconfig, nodeNames, limit, tellOnce))) {
    if (limit.aborted) throw new Error('three replicas did not run again in time');
    await new Promise((resolve) => setTimeout(resolve, watchPauseMilliseconds));
  }
}

/** Resolves with true when the replicas are ready, and with false when kubectl or the time limit ends. */
function watchReplicas(
  kubeconfig: string,
  nodeNames: readonly string[],
  limit: AbortSignal,
  tell: (text: string) => void,
): Promise<boolean> {
  const columns =
    'NAME:.metadata.name,NODE:.spec.nodeName,DELETED:.metadata.deletionTimestamp,READY:.status.conditions[?(@.type=="Ready")].status';
  const output = ['--watch', '--no-headers', '-o', `custom-columns=${columns}`];
  const child = startKubectl(kubeconfig, ['get', 'pods', '-l', 'app=page', ...output]);
  const ready = new Set<string>();
  return new Promise<boolean>((resolve) => {
    limit.addEventListener('abort', () => resolve(false), { once: true });
    child.once('close', () => resolve(false));
    createInterface(child.stdout).on('line', (line) => {
      const [name = '', node = '', deleted, isReady] = line.trim().split(/\s+/);
      const isWorking = nodeNames.includes(node) && deleted === '<none>' && isReady === 'True';
      if (deleted !== '<none>') tell(`${name} is evicted`);
      else if (node === '<none>') tell(`${name} is created`);
      else if (!isWorking && nodeNames.includes(node)) tell(`${name} starts on ${node}`);
      if (isWorking) ready.add(name);
      else ready.delete(name);
      if (ready.size >= replicas) resolve(true);
    });
  }).finally(() => child.kill());
}
