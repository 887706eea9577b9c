import t from 'tap';
import * as z from 'zod';
import { dispatch, MethodTable, typed } from './methods.ts';
import { localCall } from './server.ts';

let builds = 0;
const table = new MethodTable({
  put: {
    params: () => {
      builds += 1;
      return z.object({ key: z.string() });
    },
    result: typed<{ revision: number }>(),
  },
  delete: { result: typed<{ revision: number; deleted: number }>() },
});
const handlers = table.serve({
  put: ({ key }) => ({ revision: key.length }),
  // @ts-expect-error: the compiler refuses a result that differs from the table.
  delete: () => ({ revision: 1 }),
});

t.test('dispatch calls the handler, and rejects if the parameters are invalid', async (t) => {
  t.equal(builds, 0);
  t.strictSame(await dispatch(handlers, localCall('put', { key: 'abc', later: true })), { revision: 3 });
  await t.rejects(dispatch(handlers, localCall('put', { key: 1 }))!, { code: 'invalid', message: /^key: / });
  t.equal(builds, 1, 'the schema is built once, at the first request');
});

t.test('dispatch returns null for other methods, also for the properties of every object', async (t) => {
  for (const method of ['status', 'constructor', 'toString', '__proto__']) {
    t.equal(dispatch(handlers, localCall(method)), null, method);
    t.equal(table.row(method), undefined, method);
  }
});
