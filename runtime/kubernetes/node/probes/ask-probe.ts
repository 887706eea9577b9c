/** Runs one probe of a container. (pkg/kubelet/prober, pkg/probe) */
import net from 'node:net';
import { realClock } from '../../../base/clock.ts';
import { messageOf } from '../../../base/message-of.ts';
import type { HTTPGetAction, Probe } from '../../api/schemas/generated/types/api-core-v1.ts';
import { expandAll } from '../container/expansion.ts';
import type { CriClient } from '../engine/cri-client.ts';
import { CriError } from '../engine/cri-error.ts';
import { methodsOf } from '../engine/grpc-methods.ts';
import { GrpcSocket } from '../engine/grpc-socket.ts';
import { getHttp } from './get-http.ts';
import { type Probed, ProbeError, portOf } from './probed.ts';

export type ProbeResult =
  /** `skipped`: the engine itself has failed, so nothing is known about the container. */
  | { readonly kind: 'passed' | 'skipped' }
  /** `warning` counts as passed. `errored` counts neither way: the probe's port or program does not exist. */
  | { readonly kind: 'failed' | 'warning' | 'errored'; readonly why: string };

const method = methodsOf({
  Request: { service: 'string 1' },
  Response: { status: 'int32 1' },
} as const);
const check = method('grpc.health.v1.Health/Check', 'Request', 'Response');
const statuses = ['UNKNOWN', 'SERVING', 'NOT_SERVING', 'SERVICE_UNKNOWN'];
const maxMessageBytes = 4096;
const maxReasonLength = 1024;

/** Runs a probe once. Never rejects. */
export async function askProbe(engine: CriClient, probe: Probe, probed: Probed): Promise<ProbeResult> {
  try {
    if (probe.httpGet !== undefined)
      return await askHttp(probe.httpGet, probed, (probe.timeoutSeconds ?? 1) * 1000);
    const why = await whyFailed(engine, probe, probed);
    return why === null ? { kind: 'passed' } : { kind: 'failed', why };
  } catch (error) {
    if (error instanceof CriError) return { kind: 'skipped' };
    return { kind: error instanceof ProbeError ? 'errored' : 'failed', why: messageOf(error) };
  }
}

/** Returns null if the probe has passed, otherwise the reason for its failure. */
async function whyFailed(engine: CriClient, probe: Probe, probed: Probed): Promise<string | null> {
  const { timeoutSeconds = 1, exec, tcpSocket, grpc } = probe;
  const milliseconds = timeoutSeconds * 1000;
  if (exec !== undefined) return await askCommand(engine, probed, exec.command ?? [], timeoutSeconds);
  if (tcpSocket !== undefined) {
    const host = tcpSocket.host || probed.host;
    return await connects(host, portOf(tcpSocket.port, probed.container), milliseconds);
  }
  if (grpc !== undefined)
    return await askGrpcHealth(probed.host, grpc.port, grpc.service ?? '', milliseconds);
  return null;
}

/** @throws CriError if the engine itself has failed */
async function askCommand(
  engine: CriClient,
  { containerId, container }: Probed,
  command: readonly string[],
  timeout: number,
): Promise<string | null> {
  // Only literal values are inserted. A variable with `valueFrom` is empty here, as it is for the kubelet.
  const variables = new Map((container.env ?? []).map(({ name, value = '' }) => [name, value]));
  const cmd = expandAll(command, variables);
  try {
    const { exitCode, stdout, stderr } = await engine.execSync({ containerId, cmd, timeout });
    if (exitCode === 0) return null;
    return Buffer.concat([stdout, stderr]).toString('utf8', 0, maxText) || `exit code ${exitCode}`;
  } catch (error) {
    if (error instanceof CriError && error.code === 'deadlineExceeded')
      return `command timed out after ${timeout}s`;
    if (missingProgram.test(messageOf(error))) throw new ProbeError(messageOf(error));
    throw error;
  }
}

/** Matches the engine's error if the program is missing in the container, or has no permission to run. */
const missingProgram = /OCI runtime exec failed.*(not found|no such file|permission denied)/is;

const maxText = 1_024;

async function askHttp(action: HTTPGetAction, probed: Probed, milliseconds: number): Promise<ProbeResult> {
  const answer = await getHttp(action, probed, milliseconds);
  if (typeof answer === 'string') return { kind: 'failed', why: answer };
  const { code, body } = answer;
  if (code < 200 || code >= 400) return { kind: 'failed', why: `HTTP probe failed with statuscode: ${code}` };
  if (code < 300) return { kind: 'passed' };
  return { kind: 'warning', why: `Probe terminated redirects, Response body: ${body.slice(0, maxText)}` };
}

function connects(host: string, port: number, milliseconds: number): Promise<string | null> {
  return new Promise((resolve) => {
    const socket = net.connect({ host, port });
    const settle = (why: string | null): void => {
      callOff();
      socket.destroy();
      resolve(why);
    };
    const callOff = realClock.after(milliseconds, () =>
      settle(`dial tcp ${host.includes(':') ? `[${host}]` : host}:${port}: i/o timeout`),
    );
    socket.once('connect', () => settle(null)).on('error', (error) => settle(error.message));
  });
}

/**
 * Asks a gRPC server for its health. (grpc.health.v1.Health/Check) Returns null if the service is healthy,
 * otherwise the reason.
 */
export async function askGrpcHealth(
  host: string,
  port: number,
  service: string,
  milliseconds: number,
): Promise<string | null> {
  if (port < 1 || port > 65_535) return `invalid port number: ${port}`;
  const socket = new GrpcSocket({ host, port, maxMessageBytes }, 'the health service');
  const ending = new AbortController();
  try {
    let answer: string | null = null;
    // Read the answer as a stream, to hang up on a server that sends a second message.
    const options = { limitMilliseconds: milliseconds, signal: ending.signal };
    for await (const { status } of socket.responses(check, service === '' ? {} : { service }, options)) {
      if (answer !== null) return 'the health service sent more than one answer';
      answer = statuses[status] ?? String(status);
    }
    return answer === 'SERVING' ? null : `service unhealthy (responded with "${answer ?? ''}")`;
  } catch (error) {
    if (error instanceof CriError && error.code === 'deadlineExceeded')
      return `timeout: the service did not answer within ${milliseconds / 1000}s`;
    return messageOf(error).slice(0, maxReasonLength);
  } finally {
    ending.abort();
    socket.close();
  }
}
