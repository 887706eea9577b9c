/** Explains failed requests to remote nodes. */
import { explainRefusal, isAdminError } from '../admin/client.ts';
import { describeKey, type SessionOptions } from '../cluster/operator/session.ts';
import { formatEndpoint } from '../peers/endpoint.ts';
import { CommandError } from './words/command-error.ts';

const finalCodes: readonly unknown[] = ['unknownOperator', 'unknownMethod'];

/** Whether another attempt may succeed. */
export function isTemporary(error: Error & { readonly code?: string }): boolean {
  if (isAdminError(error)) return error.code === 'unreachable';
  return error.name === 'DialError' || (error.name === 'RpcError' && !finalCodes.includes(error.code));
}

/** Returns an error for the user. */
export function explain(error: Error & { readonly code?: string }, session: SessionOptions): Error {
  const where = formatEndpoint(session.server);
  if (error.name === 'RpcError') {
    const key = error.code === 'unknownOperator' ? ` ${describeKey(session.key)}` : '';
    return new CommandError(`${where}: ${explainRefusal(error.code, error.message)}${key}`);
  }
  return new CommandError(error.message);
}
