/** Asks a gRPC server for its health. (grpc.health.v1.Health/Check) */
import { messageOf } from '../../../base/message-of.ts';
import { CriError } from '../engine/cri-error.ts';
import { methodsOf } from '../engine/grpc-methods.ts';
import { GrpcSocket } from '../engine/grpc-socket.ts';

const method = methodsOf({
  Request: { service: 'string 1' },
  Response: { status: 'int32 1' },
} as const);
const check = method('grpc.health.v1.Health/Check', 'Request', 'Response');
const statuses = ['UNKNOWN', 'SERVING', 'NOT_SERVING', 'SERVICE_UNKNOWN'];
const maxMessageBytes = 4096;
const maxReasonLength = 1024;

/** Returns null if the service is healthy, otherwise the reason. */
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
