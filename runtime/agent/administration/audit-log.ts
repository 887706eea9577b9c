/** Logs what operators do from other machines, without the values that they send. */
import type { AdminCall } from '../../admin/server.ts';
import type { Log } from '../../base/logging/log.ts';

/** These requests are not logged, because one command sends many of them. */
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
  'force',
  'prefix',
  'name',
  'as',
  'deleteData',
] as const;

/** Writes one line for a request that an operator sent from another machine. */
export function recordOperator({ operator, method, params }: AdminCall, log: Log): void {
  // `trivet logs --follow` and `update install --all` repeat a reading request for hours.
  const isFollowing =
    (method === 'logs' && params.after !== undefined) ||
    (method === 'update.rollout' && params.action === 'status');
  if (operator === null || repeated.includes(method) || isFollowing) return;
  const shown = shownParams.flatMap((name) => {
    const value = params[name];
    return typeof value === 'string' || typeof value === 'boolean' ? [[name, value] as const] : [];
  });
  log.info({ operator, request: method, ...Object.fromEntries(shown) }, 'an operator sent a request');
}
