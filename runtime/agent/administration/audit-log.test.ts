import t from 'tap';
import { type AdminCall, localCall } from '../../admin/server.ts';
import { createLog } from '../../base/logging/log.ts';
import { recordOperator } from './audit-log.ts';
import { withinRole } from './operator-rights.ts';

async function linesOf(role: string, method: string, params: AdminCall['params'], answer = async () => ({})) {
  const lines: string[] = [];
  const log = createLog((line) => void lines.push(line.trim()), 'info');
  const call = { ...localCall(method, params), operator: 'eve', role };
  await Promise.allSettled([recordOperator(call, log, () => withinRole(call, answer))]);
  return lines;
}

t.test('recordOperator leaves out a request with a cursor only if it reads a log', async (t) => {
  t.strictSame(await linesOf('full', 'logs', { after: 'x' }), []);
  const [first] = await linesOf('full', 'backup.open', { after: 'x' });
  t.equal(first, 'trivet: an operator sent a request operator=eve request=backup.open');
});

t.test('recordOperator logs whether a request was done, was forbidden or has failed', async (t) => {
  const rotate = { action: 'rotate' };
  t.match((await linesOf('full', 'ca', rotate)).at(-1), /operator=eve request=ca action=rotate result=done$/);
  t.match((await linesOf('read', 'ca', rotate)).at(-1), /warning: .* result=forbidden$/);
  t.match((await linesOf('read', 'images.piece', {})).at(-1), /result=forbidden$/);
  const failed = await linesOf('full', 'ca', rotate, () => Promise.reject(new Error('a value')));
  t.match(failed.at(-1), /result=failed$/);
});

t.test('recordOperator logs the role of a new operator', async (t) => {
  t.match(await linesOf('full', 'team', { action: 'add', name: 'bob', role: 'read' }), [
    /name=bob role=read/,
  ]);
});
