/** Asks a gRPC server for its health. (grpc.health.v1.Health/Check) */
import http2 from 'node:http2';

const frameHeaderBytes = 5;
/** The encoded message `HealthCheckResponse { status: SERVING }`. */
const serving = Buffer.from([0x08, 0x01]);

/** Returns null if the service is healthy, otherwise the reason. */
export function askGrpcHealth(
  host: string,
  port: number,
  service: string,
  milliseconds: number,
): Promise<string | null> {
  return new Promise((resolve) => {
    const session = http2.connect(`http://${host.includes(':') ? `[${host}]` : host}:${port}`);
    const settle = (why: string | null): void => {
      clearTimeout(timer);
      session.destroy();
      resolve(why);
    };
    const timer = setTimeout(
      () => settle(`timeout: the service did not answer within ${milliseconds / 1000}s`),
      milliseconds,
    );
    session.on('error', (error) => settle(error.message));
    const stream = session.request({
      ':method': 'POST',
      ':path': '/grpc.health.v1.Health/Check',
      'content-type': 'application/grpc',
      te: 'trailers',
    });
    const pieces: Buffer[] = [];
    stream.on('data', (piece: Buffer) => pieces.push(piece));
    stream.on('error', (error) => settle(error.message));
    stream.on('end', () =>
      settle(Buffer.concat(pieces).subarray(frameHeaderBytes).equals(serving) ? null : 'service unhealthy'),
    );
    stream.end(requestFor(service));
  });
}

/** Encodes the message `HealthCheckRequest { service }` in a gRPC frame. */
function requestFor(service: string): Buffer {
  const name = Buffer.from(service);
  const header = Buffer.from([0x0a, ...varint(name.length)]);
  const message = name.length === 0 ? name : Buffer.concat([header, name]);
  const frame = Buffer.alloc(frameHeaderBytes);
  frame.writeUInt32BE(message.length, 1);
  return Buffer.concat([frame, message]);
}

/** Encodes a number as protobuf does: seven bits in each byte, with the top bit set if more bytes follow. */
function varint(value: number): readonly number[] {
  return value < 0x80 ? [value] : [(value % 0x80) + 0x80, ...varint(Math.floor(value / 0x80))];
}
