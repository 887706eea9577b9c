/** The one address at which visitors get the demo's page, with HTTPS. */
import { floatingAddress, type Gateway } from '../../image/local/qemu/lab/gateway.ts';
import { waitUntil } from '../../image/local/qemu/lab/wait.ts';
import type { Machine } from '../../image/local/qemu/machine/machine.ts';
import type { AddonsAnswer } from '../../runtime/admin/addons.ts';
import type { PageSource } from '../../runtime/testing/page-load.ts';
import { trivet } from '../trivet-command.ts';
import { type PageMachine, startLimitSeconds } from './page.ts';

type Run = (...words: readonly string[]) => Promise<string>;

const host = 'shop.example.net';
const patience = { limitSeconds: startLimitSeconds, pauseMilliseconds: 2_000 };

/** Does by commands what the demo's recipe does. */
export async function openSite(
  gateway: Gateway,
  machine: Machine,
  run: { readonly trivet: Run; readonly kubectl: Run },
): Promise<PageSource> {
  const node = ['--socket', machine.adminSocket];
  await run.trivet('enable', 'load-balancer', '--set', `addresses=${floatingAddress}`, ...node);
  await run.trivet('enable', 'ingress', ...node);
  await run.kubectl('create', 'ingress', 'shop', `--rule=${host}/*=page:80,tls`);
  await run.kubectl('apply', '-f', 'qemu-tests/demo/only-ingress.yaml');
  return findSite(gateway, machine);
}

/** Returns the address for visitors, who trust only the CA of the site. */
export async function findSite(gateway: Gateway, machine: Machine): Promise<PageSource> {
  // Each start of the command would take processor time from the machines, so wait with plain requests.
  await waitUntil({ what: 'the site has a CA', ...patience }, () => machine.request('certificates.ca', {}));
  const ca = await waitUntil({ what: 'trivet prints the CA', ...patience }, () =>
    trivet(['site-ca', '--socket', machine.adminSocket]),
  );
  return { name: `https://${host}`, port: gateway.floating.httpsPort, tls: { servername: host, ca } };
}

/** Waits until the addons run on all machines. Returns the name of the machine that has the address. */
export function findHolder(machine: Machine, all: readonly PageMachine[]): Promise<string> {
  return waitUntil({ what: 'the addons run, and one machine has the address', ...patience }, async () => {
    const { addons } = (await machine.request('addons', {})) as AddonsAnswer;
    if (addons.some(({ state }) => state === 'starting' || state === 'waiting')) return null;
    const lines = addons.flatMap(({ details }) => details);
    const holders = all.filter(({ nodeName }) =>
      lines.some((line) => line.startsWith(`${floatingAddress} is at ${nodeName}`)),
    );
    return holders.length === 1 ? (holders[0]?.name ?? null) : null;
  });
}

/** Lets `kubectl create` be repeated, because an attempt that got no answer may have succeeded. */
export function unlessCreated(error: Error): string {
  if (error.message.includes('already exists')) return '';
  throw error;
}
