/** Logs what operators do from other machines, without the values that they send. */
import { type AdminCall, AdminRefusal } from '../../admin/server.ts';
import type { Log } from '../../base/logging/log.ts';
import { redactAndCut } from '../../base/logging/redact.ts';
import { findRow } from './find-row.ts';
import { roleNeededFor } from './operator-rights.ts';

/** A longer text is cut, so that the result still fits into a syslog message. */
const maxParamCharacters = 200;

/**
 * Logs a request before it is answered, because some restart the machine. A second line has the result,
 * unless every operator may send the request.
 */
export async function recordOperator(
  call: AdminCall,
  log: Log,
  answer: () => Promise<unknown>,
): Promise<unknown> {
  if (call.operator === null) return await answer();
  const { audited = [], isRepeated: repeats } = await findRow(call.method);
  const isRepeated = typeof repeats === 'function' ? repeats(call.params) : repeats;
  const isReading = (await roleNeededFor(call)) === 'read';
  const fields = fieldsOf(call, audited);
  if (!isRepeated) log.info(fields, 'an operator sent a request');
  let result = 'done';
  try {
    return await answer();
  } catch (error) {
    // The error's message can quote a value.
    result = error instanceof AdminRefusal && error.code === 'forbidden' ? 'forbidden' : 'failed';
    throw error;
  } finally {
    if (result === 'forbidden') log.warn({ ...fields, result }, 'an operator’s request was refused');
    else if (!isRepeated && !isReading) log.info({ ...fields, result }, 'an operator’s request has ended');
  }
}

function fieldsOf({ operator, method, params }: AdminCall, audited: readonly string[]): object {
  const shown = audited.flatMap((name) => {
    const value = params[name];
    const isPlain = ['string', 'boolean', 'number'].includes(typeof value);
    return isPlain ? [[name, redactAndCut(String(value), maxParamCharacters)]] : [];
  });
  return { operator, request: redactAndCut(method, maxParamCharacters), ...Object.fromEntries(shown) };
}
