/**
 * Reports to Azure that the machine has started. Azure restarts a machine that never reports, unless it was
 * created from a "specialized" image. The protocol is documented for images without a provisioning agent: the
 * goal state names the machine, and the report repeats these names.
 */
import { setTimeout as pause } from 'node:timers/promises';
import { MetadataError } from './metadata-error.ts';
import { askMetadata, type MetadataServer } from './metadata-http.ts';

/**
 * The address of Azure's wire server. It is the same in every region, and is reached through the default
 * route.
 */
export const azureWireBase = 'http://168.63.129.16';

const headers = { 'x-ms-version': '2012-11-30', 'x-ms-agent-name': 'trivet' };
/**
 * The pause between two tries. It is longer than for metadata, because the service slows down clients that
 * ask often.
 */
const waitMilliseconds = 2_000;

/** Retries for at most `limitMilliseconds`. @returns why the report failed; null if it succeeded. */
export async function reportReady(base: string, limitMilliseconds: number): Promise<string | null> {
  const deadline = performance.now() + limitMilliseconds;
  const server = {
    name: 'Azure (report of readiness)',
    base,
    signal: AbortSignal.timeout(limitMilliseconds),
  };
  for (;;) {
    try {
      await report(server);
      return null;
    } catch (error) {
      if (!(error instanceof MetadataError)) throw error;
      // Try again even if the error is not temporary, because Azure restarts a machine that never reports.
      if (performance.now() + waitMilliseconds > deadline) return error.message;
    }
    await pause(waitMilliseconds);
  }
}

async function report(server: MetadataServer): Promise<void> {
  const state = await askMetadata(server, { path: '/machine/?comp=goalstate', headers });
  const body = readyReport(state?.toString('utf8') ?? '');
  if (body === null) throw new MetadataError(`${server.name}: the goal state names no machine`, true);
  const type = { 'content-type': 'text/xml;charset=utf-8' };
  const path = '/machine?comp=health';
  const answer = await askMetadata(server, { method: 'POST', path, headers: { ...headers, ...type }, body });
  if (answer === null) throw new MetadataError(`${server.name}: 404 for /machine`, true);
}

/** Returns the report that this machine is ready. Null if the goal state does not name the machine. */
function readyReport(goalState: string): string | null {
  // Names of this form need no escaping.
  const read = (element: string): string | undefined =>
    new RegExp(`<${element}>\\s*([\\w.-]{1,256})\\s*</${element}>`).exec(goalState)?.[1];
  const [container, instance, incarnation] = [read('ContainerId'), read('InstanceId'), read('Incarnation')];
  if (container === undefined || instance === undefined) return null;
  return [
    '<?xml version="1.0" encoding="utf-8"?>',
    `<Health><GoalStateIncarnation>${incarnation ?? '1'}</GoalStateIncarnation>`,
    `<Container><ContainerId>${container}</ContainerId><RoleInstanceList><Role>`,
    `<InstanceId>${instance}</InstanceId><Health><State>Ready</State></Health>`,
    '</Role></RoleInstanceList></Container></Health>',
  ].join('');
}
