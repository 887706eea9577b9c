import { once } from 'node:events';
import { MessageChannel, receiveMessageOnPort } from 'node:worker_threads';
import t from 'tap';
import { Outbox, receive } from './port-outbox.ts';

t.test(
  'an outbox sends objects and records of one turn as one message, without a record that failed',
  async (t) => {
    const { port1, port2 } = new MessageChannel();
    t.teardown(() => port1.close());
    const heard: unknown[] = [];
    receive<string>(port2, {
      onMessage: (message) => heard.push(message),
      onRecord: (type, id, reader) => heard.push([type, id, reader.text()]),
    });
    const outbox = new Outbox<string>(port1);
    outbox.sendRecord('page', 1, (writer) => writer.text('one'));
    t.throws(() => outbox.sendRecord('page', 2, (writer) => writer.text('half').whole(-1)));
    outbox.sendRecord('live', 2 ** 40, (writer) => writer.text(''));
    outbox.send('object');
    await once(port2, 'message');
    t.same(heard.splice(0), ['object', ['page', 1, 'one'], ['live', 2 ** 40, '']]);
    for (const text of ['x'.repeat(300_000), 'short']) {
      outbox.sendRecord('execution', 3, (writer) => writer.text(text));
      await once(port2, 'message');
      t.same(heard.splice(0), [['execution', 3, text]]);
    }
  },
);

t.test('`flush` sends at once, and nothing twice', async (t) => {
  const { port1, port2 } = new MessageChannel();
  t.teardown(() => port1.close());
  const outbox = new Outbox<string>(port1);
  outbox.send('now');
  outbox.flush();
  outbox.flush();
  t.match(receiveMessageOnPort(port2)?.message, [['now']]);
  await new Promise((resolve) => setImmediate(resolve));
  t.equal(receiveMessageOnPort(port2), undefined);
});
