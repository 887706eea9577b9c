import t from 'tap';
import { systemAnnotation } from '../nodes/system-facts.ts';
import { publishedSource, wholeUrl } from './source-credentials.ts';
import { forSource, type RolloutState } from './state.ts';

const plain = 'https://updates.example/site/';
const whole = (password: string) => `https://me:${password}@updates.example/site/?sig=1`;
const source = {
  url: whole('old'),
  channel: 'stable',
  root: { signed: '', signatures: [{ key: '0'.repeat(64), signature: 'A'.repeat(88) }] },
};
const hidden = { ...source, url: plain, hasCredentials: true };

t.test('publishedSource leaves the credentials out', async (t) => {
  t.same(publishedSource(source), hidden);
});

t.test('wholeUrl asks the newest machine that answers', async (t) => {
  const nodes = ['1', '3', '2'].map((version) => {
    const facts = {
      name: 'a',
      architecture: 'b',
      target: 'c',
      version,
      state: 'good',
      other: null,
      problem: null,
      source: hidden,
    };
    return {
      apiVersion: 'v1',
      kind: 'Node',
      metadata: { name: version, annotations: { [systemAnnotation]: JSON.stringify(facts) } },
    };
  });
  const offline = () => Promise.reject(new Error('offline'));
  t.equal(
    await wholeUrl(hidden, nodes, async (name) => (name === '3' ? offline() : whole(name))),
    whole('2'),
  );
  await t.rejects(wholeUrl(hidden, nodes, offline), /No machine that has the password/);
});

t.test('forSource drops the credentials, and still refuses older indexes', async (t) => {
  const state = { indexSource: `${source.url} stable`, indexNumber: 7 } as RolloutState;
  t.same(forSource(state, hidden), { indexSource: `${plain} stable`, indexNumber: 7 });
});
