import t from 'tap';
import * as z from 'zod';
import { checkParams } from './check-params.ts';
import { type AdminHandlers, dispatch, localCall } from './server.ts';

const handlers: AdminHandlers = {
  'kv.put': (params) => ({ revision: checkParams(z.object({ key: z.string() }), params).key.length }),
  // @ts-expect-error: the compiler refuses a result that differs from the table.
  'kv.del': () => ({ revision: 1 }),
};

t.test('dispatch calls the handler, and rejects if the parameters are invalid', async (t) => {
  t.strictSame(await dispatch(handlers, localCall('kv.put', { key: 'abc' })), { revision: 3 });
  await t.rejects(dispatch(handlers, localCall('kv.put', { key: 1 }))!, {
    code: 'invalid',
    message: /^key: /,
  });
});

t.test('dispatch returns null for other methods, also for the properties of every object', async (t) => {
  for (const method of ['status', 'constructor', 'toString', '__proto__'])
    t.equal(dispatch(handlers, localCall(method)), null, method);
});
