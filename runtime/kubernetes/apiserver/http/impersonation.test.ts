import { once } from 'node:events';
import type { ClientHttp2Session } from 'node:http2';
import t from 'tap';
import type { Attributes } from '../authorization/attributes.ts';
import { noAdmission } from '../handlers/admission.ts';
import { openServer } from './testing/open-server.ts';

/** Clients send names in UTF-8, and Node.js writes each character of a header as one byte. */
const bytes = (text: string): string => Buffer.from(text).toString('latin1');

const headers = {
  'impersonate-user': bytes('Adá'),
  'impersonate-group': [bytes('开发'), 'b, c'],
  'impersonate-extra-acme.com%2fscope': ['x', 'y'],
};
const acting = {
  name: 'Adá',
  uid: '',
  groups: ['开发', 'b, c', 'system:authenticated'],
  extra: { 'acme.com/scope': ['x', 'y'] },
};

async function askOverHttp2(session: ClientHttp2Session): Promise<void> {
  const stream = session.request({ ':path': '/metrics', ...headers });
  stream.resume();
  await once(stream, 'end');
}

t.test(
  'each value of the impersonation headers is authorized separately, over HTTP/1.1 and HTTP/2',
  async (t) => {
    const seen: Attributes[] = [];
    const { ask, connect2 } = await openServer(t, {
      access: {
        authenticate: async () => ({
          kind: 'user',
          audiences: [],
          user: { name: 'eve', uid: '', groups: [], extra: {} },
        }),
        authorizer: async () => (attributes) => {
          seen.push(attributes);
          return { isAllowed: attributes.verb === 'impersonate', reason: '' };
        },
        admission: () => noAdmission,
      },
    });
    for (const request of [() => ask('GET', '/metrics', { headers }), () => askOverHttp2(connect2())]) {
      seen.length = 0;
      await request();
      // The first question is whether the user may impersonate in the constrained way.
      t.match(seen.shift(), { verb: 'impersonate-on:user-info:get', user: { name: 'eve' } });
      const asked = seen.map((one) => (one.kind === 'resource' ? `${one.resource} ${one.name}` : one.user));
      t.same(asked, ['users Adá', 'groups 开发', 'groups b, c', 'userextras x', 'userextras y', acting]);
    }
  },
);
