import { text } from 'node:stream/consumers';
import t from 'tap';
import * as z from 'zod';
import { byteStream, CallTable } from './call-table.ts';
import { peerWith } from './testing/peer.ts';

const { signal } = new AbortController();
const calls = new CallTable({
  double: { params: z.object({ value: z.number() }), result: z.object({ value: z.number() }) },
  read: { result: byteStream },
});

t.test('a handler gets only valid requests', async (t) => {
  const seen: number[] = [];
  const peer = peerWith(
    calls.serve({
      double: async ({ value }) => {
        seen.push(value);
        return { value: 2 * value };
      },
      read: async () => async (sink) => await sink(Buffer.from('bytes')),
    }),
  );
  t.strictSame(await calls.send(peer, 'n1', 'double', { value: 2 }, signal), { value: 4 });
  // @ts-expect-error: the compiler refuses this request too.
  await t.rejects(calls.send(peer, 'n1', 'double', { value: '3' }, signal), { message: /^value: / });
  t.strictSame(seen, [2]);
  t.equal(await text(calls.stream(peer, 'n1', 'read', {}, signal)), 'bytes');
});

t.test('send names the node, the call and the field of an invalid answer', async (t) => {
  const peer = peerWith({ double: async () => ({ value: '4' }) });
  await t.rejects(
    calls.send(peer, 'n1', 'double', { value: 2 }, signal),
    /n1 has sent an invalid answer to double \(result.value: /,
  );
});
