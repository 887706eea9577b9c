import t from 'tap';
import { shortenEvent } from './shorten-event.ts';

t.test('shortenEvent fits any event into a datagram, with its user, address and result', async (t) => {
  for (const character of ['x', '\0', '\x7f', '😀']) {
    const long = character.repeat(5_000);
    const many = Array.from({ length: 500 }, (_, index) => `192.0.2.${index % 250}`);
    const map = Object.fromEntries(many.map((key) => [key, [key]]));
    const event = {
      auditID: long,
      requestURI: long,
      user: { username: 'jane', groups: many, extra: map },
      impersonatedUser: { username: long, groups: many },
      sourceIPs: many,
      objectRef: { resource: 'secrets', namespace: long, name: long, uid: long },
      responseStatus: { message: long, details: { causes: [map] }, code: 403 },
      requestObject: map,
    };
    const line = JSON.stringify(shortenEvent(event, 800));
    t.ok(Buffer.byteLength(line) <= 800);
    t.has(JSON.parse(line), {
      user: { username: 'jane' },
      sourceIPs: ['192.0.2.249'],
      objectRef: { resource: 'secrets' },
      responseStatus: { code: 403 },
      annotations: { 'audit.k8s.io/truncated': 'true' },
    });
    t.equal(shortenEvent(event, 1e6), event);
  }
});
