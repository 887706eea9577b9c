/**
 * Gives the operator a shell on their own computer in which kubectl and `trivet` reach one site through the
 * relay. The relay could show any machine, so nothing is trusted at first use here.
 */

import { spawn } from 'node:child_process';
import { once, setMaxListeners } from 'node:events';
import { mkdtempSync, readdirSync, rmdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { operatorDirectory } from '../../cluster/operator/key-directories.ts';
import { KnownClusters } from '../../cluster/operator/known-clusters.ts';
import { formatKubeconfig } from '../../cluster/operator/kubeconfig.ts';
import { openNode, type SessionOptions } from '../../cluster/operator/session.ts';
import { listenersOf } from '../../components/remote-access/listeners.ts';
import { askAccess } from '../operator-access.ts';
import { explain } from '../remote-errors.ts';
import { openOperator } from '../remote-session.ts';
import type { Input } from '../words/command.ts';
import { CommandError, usageError } from '../words/command-error.ts';
import { openRelayLink } from './relay-link.ts';
import { type SiteMachine, SiteMachines } from './site-machines.ts';

export interface SiteToReach {
  /** The name of the cluster on this computer. */
  readonly cluster: string;
  readonly listenerName: string;
  /** The machines' keys, from a signed report. Without them, this computer must know the cluster's CA. */
  readonly fingerprints: readonly string[];
  /** Called after the first search, so that it can ask the site to open. */
  readonly open?: (answers: boolean) => Promise<void>;
  /** Returns what to do if no machine answers, as sentences. */
  readonly explainSilence: () => Promise<string> | string;
}

type Operator = Omit<SessionOptions, 'server'>;

/** A machine tries the relay at least once a minute. */
const waitMilliseconds = 90_000;
const local = (port: number): string => `127.0.0.1:${port}`;

export function keysOf(input: Input): string {
  return input.text('keys') ?? operatorDirectory();
}

/** Throws a usage error if the relay is not named. */
export function readVia(input: Input): string {
  const via = input.text('via') ?? process.env.TRIVET_RELAY ?? '';
  if (/^[^\s-]\S*$/.test(via)) return via;
  throw usageError(
    '--via or TRIVET_RELAY must name your own account on the relay, such as ada@relay.example.net or ssh://ada@relay.example.net:443.',
  );
}

/** Ends with the shell or command, and with its exit code. */
export async function connectSite(site: SiteToReach, input: Input, command: readonly string[]) {
  const via = readVia(input);
  const operator = { ...(await openOperator(keysOf(input))), cluster: site.cluster, isRemembered: true };
  const { say } = operator;
  const ended = new AbortController();
  const { signal } = ended;
  setMaxListeners(0, signal);
  using stack = new DisposableStack();
  stack.defer(() => ended.abort());
  const links = await openRelayLink({ via, listeners: listenersOf(site.listenerName), signal, say });
  const machines: SiteMachines = new SiteMachines({
    links,
    signal,
    verify: (fingerprint, port) => verify(site, sessionAt({ ...operator, signal }, fingerprint, port)),
    onChange: (machine, answers) => say(describe(machine, answers ? null : machines.answering)),
  });
  stack.defer(() => forgetPorts(operator.directory, site.cluster, machines.all));
  const first = await findMachine(site, machines);
  const directory = mkdtempSync(path.join(tmpdir(), 'trivet-connect-'));
  const kubeconfig = path.join(directory, 'kubeconfig');
  stack.defer(() => {
    rmSync(kubeconfig, { force: true });
    // The operator may have put other files there.
    if (readdirSync(directory).length === 0) rmdirSync(directory);
  });
  const session = sessionAt(operator, first.fingerprint, first.peerPort);
  writeFileSync(kubeconfig, await makeKubeconfig(session, await machines.openApiPort()), { mode: 0o600 });
  if (command.length === 0)
    say(
      `in this shell, kubectl reaches ${site.cluster}, and trivet and "trivet dashboard" reach its machine ${first.name}. Leave with: exit`,
    );
  process.exitCode = await runShell(command, {
    KUBECONFIG: kubeconfig,
    TRIVET_SERVER: local(first.peerPort),
    TRIVET_DASHBOARD: local(first.dashboardPort),
    TRIVET_KEYS: path.resolve(operator.directory),
  });
}

function sessionAt(operator: Operator, fingerprint: string, port: number): SessionOptions {
  return { ...operator, fingerprint, server: { host: '127.0.0.1', port } };
}

async function verify({ cluster, fingerprints }: SiteToReach, session: SessionOptions): Promise<string> {
  if (
    !fingerprints.includes(session.fingerprint ?? '') &&
    !new KnownClusters(session.directory).find(cluster)
  )
    throw new CommandError('A machine answers, but the site’s report does not name its key.');
  // The key is verified, so the advice for a first use does not apply.
  const { answerer, close } = await openNode({ ...session, say: () => {} }).catch((error: Error) => {
    throw Object.assign(explain(error, session), { cause: error });
  });
  close();
  if (answerer.cluster === null) throw new CommandError(`A machine answers, but is no member of ${cluster}.`);
  return answerer.name;
}

async function findMachine(site: SiteToReach, machines: SiteMachines): Promise<SiteMachine> {
  await machines.search();
  await site.open?.(machines.answering.length > 0 || machines.refusal !== null);
  void machines.watch();
  for (const limit = performance.now() + waitMilliseconds; performance.now() < limit; await sleep(200)) {
    const [first] = machines.answering;
    if (first !== undefined) return first;
    if ((machines.refusal?.cause as { code?: string } | undefined)?.code === 'unknownOperator') break;
  }
  const silence = `No machine of ${site.cluster} answers at the relay.`;
  throw machines.refusal ?? new CommandError(`${silence} ${await site.explainSilence()}`);
}

/** @param others null if the machine answers */
function describe(machine: SiteMachine, others: readonly SiteMachine[] | null): string {
  const variablesOf = ({ peerPort, dashboardPort }: SiteMachine) =>
    `TRIVET_SERVER=${local(peerPort)} TRIVET_DASHBOARD=${local(dashboardPort)}`;
  if (others === null) return `${machine.name} answers: ${variablesOf(machine)}`;
  const advice = others[0]
    ? `To use ${others[0].name}: export ${variablesOf(others[0])}`
    : 'The opening may have ended.';
  return `${machine.name} does not answer. ${advice}`;
}

/** It names the file of the operator's key. So it has no secret, and takes no place in the cluster's list. */
async function makeKubeconfig(session: SessionOptions, port: number): Promise<string> {
  const { answerer, own } = await askAccess(session);
  const floating = { name: 'relay', host: '127.0.0.1', port };
  const keyFile = path.resolve(session.key.file);
  return formatKubeconfig({ ...own, cluster: answerer.cluster, nodes: [], floating, keyFile });
}

/** Commands remember each address. One stays if there is no other, because it marks the site as forwarded. */
function forgetPorts(directory: string, cluster: string, machines: readonly SiteMachine[]): void {
  const known = new KnownClusters(directory);
  const before = known.find(cluster);
  const servers = before?.servers.filter((one) => !machines.some(({ peerPort }) => local(peerPort) === one));
  if (before === undefined || servers === undefined || servers.length === before.servers.length) return;
  known.save({ ...before, servers: servers.length > 0 ? servers : before.servers.slice(0, 1) });
}

/**
 * Runs the operator's shell or command with further variables. Resolves with the exit code. @param command
 * empty for a shell
 */
async function runShell(command: readonly string[], variables: NodeJS.ProcessEnv): Promise<number> {
  const { SHELL, ComSpec } = process.env;
  const [program = SHELL || ComSpec || 'sh', ...words] = command;
  const child = spawn(program, words, { stdio: 'inherit', env: { ...process.env, ...variables } });
  // The terminal sends Ctrl-C to the child too.
  process.on('SIGINT', () => {});
  // An interactive shell ignores SIGTERM.
  for (const name of ['SIGTERM', 'SIGHUP'] as const)
    process.on(name, () => child.kill(command.length === 0 ? 'SIGHUP' : name));
  const [code] = await once(child, 'exit').catch(() => {
    throw new CommandError(`${program} cannot be started: check its name, and your PATH.`);
  });
  return code ?? 1;
}
