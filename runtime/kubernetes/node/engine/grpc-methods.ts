/** Describes the methods of a gRPC service by the names of their messages. */
import { type Draft, type MessageTable, plainMessages } from '../../../base/encoding/message-table.ts';

/** Clients use a method's `encode` and `decode`. Servers use the other two functions. */
export function methodsOf<T extends MessageTable>(table: T, prefix = '') {
  const { codec } = plainMessages(table);
  return <Q extends keyof T & string, R extends keyof T & string>(name: string, request: Q, response: R) => ({
    path: `/${prefix}${name}`,
    encode: codec(request).encode,
    decode: codec(response).decode,
    decodeRequest: codec(request).decode,
    encodeResponse: (message: Draft<T, R, number>) => Buffer.from(codec(response).encode(message)),
  });
}
