/** Logs what operators do from other machines, without the values that they send. */
import { type AdminCall, AdminRefusal } from '../../admin/server.ts';
import type { Log } from '../../base/logging/log.ts';
import { redactAndCut } from '../../base/logging/redact.ts';
import { roleNeededFor } from './operator-rights.ts';

/** These requests are logged only if they are forbidden, because one command sends many of them. */
const repeated: readonly string[] = [
  'ping',
  'backup.piece',
  'backup.answer',
  'images.piece',
  'images.commit',
  'restore.piece',
  'restore.upload',
  'update.piece',
];
/**
 * Only these parameters are logged. They identify what a request changes. The others may be secret or large.
 */
const shownParams = [
  'action',
  'node',
  'key',
  'id',
  'uuid',
  'unit',
  'part',
  'force',
  'prefix',
  'name',
  'as',
  'deleteData',
  'role',
  'user',
  'namespace',
  'version',
  'ttlSeconds',
  'overlapSeconds',
  'minutes',
] as const;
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
  const fields = fieldsOf(call);
  if (!isRepeated(call)) log.info(fields, 'an operator sent a request');
  let result = 'done';
  try {
    return await answer();
  } catch (error) {
    // The error's message can quote a value.
    result = error instanceof AdminRefusal && error.code === 'forbidden' ? 'forbidden' : 'failed';
    throw error;
  } finally {
    if (result === 'forbidden') log.warn({ ...fields, result }, 'an operator’s request was refused');
    else if (!isRepeated(call) && roleNeededFor(call) !== 'read')
      log.info({ ...fields, result }, 'an operator’s request has ended');
  }
}

function fieldsOf({ operator, method, params }: AdminCall): object {
  const shown = shownParams.flatMap((name) => {
    const value = params[name];
    const isPlain = ['string', 'boolean', 'number'].includes(typeof value);
    return isPlain ? [[name, redactAndCut(String(value), maxParamCharacters)]] : [];
  });
  return { operator, request: redactAndCut(method, maxParamCharacters), ...Object.fromEntries(shown) };
}

function isRepeated({ method, params }: AdminCall): boolean {
  // `trivet logs --follow` and `update install --all` repeat a reading request for hours.
  return (
    repeated.includes(method) ||
    (method === 'logs' && params.after !== undefined) ||
    (method === 'update.rollout' && params.action === 'status')
  );
}
