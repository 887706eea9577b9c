import t from 'tap';
import { methods } from './methods.ts';
import { shutDownSite } from './shut-down-site.ts';

type States = Readonly<Record<string, 'ready' | 'unreachable' | 'unable'>>;

function siteOf(states: States, mark = async () => {}) {
  const events: string[] = [];
  const tell = async (names: readonly string[] | null) => {
    if (names === null) return Object.entries(states).map(([name, state]) => ({ name, state }));
    events.push(`off ${names}`);
    return names.map((name) => ({ name, state: 'off' as const }));
  };
  const noted = (name: string) => {
    events.push(`mark ${name}`);
    return mark();
  };
  const stopPods = async (name: string) => {
    await mark();
    events.push(`stopped ${name}`);
  };
  const options = { cluster: 'shop', tell, stopPods, mark: noted, log: { warn: () => {} } as never };
  return {
    events,
    shutDown: async (confirm: unknown, isUrgent?: true) =>
      shutDownSite(options, methods.parse('site.shutdown', { confirm, isUrgent })),
  };
}

t.test('nothing happens without the name of the cluster, or without a machine that can do it', async (t) => {
  const { events, shutDown } = siteOf({ a: 'ready' });
  t.has(await shutDown(null), { isDone: false, cluster: 'shop' });
  await t.rejects(shutDown('other'), /is named shop/);
  await t.rejects(shutDown(1), /confirm/);
  t.strictSame(events, []);
  await t.rejects(siteOf({ a: 'unable' }).shutDown('shop'), /cannot switch off a.*Nothing was done/);
});

t.test('neither other machines nor a lost quorum stop a shutdown', async (t) => {
  const states: States = { a: 'ready', b: 'unreachable', c: 'unable', d: 'ready' };
  const { events, shutDown } = siteOf(states, () => Promise.reject(new Error('no quorum')));
  const { sentences } = await shutDown('shop');
  t.strictSame(events, ['mark a', 'mark d', 'off a,d']);
  t.match(sentences.join(' '), /off: a, d\. No answer came from b.*cannot switch off c/);
});

t.test(
  'no machine goes off before the pods of all have ended, unless a battery is running out',
  async (t) => {
    const [planned, urgent] = [siteOf({ a: 'ready', b: 'ready' }), siteOf({ a: 'ready' })];
    await planned.shutDown('shop');
    t.strictSame(planned.events, ['mark a', 'mark b', 'stopped a', 'stopped b', 'off a,b']);
    await urgent.shutDown('shop', true);
    t.strictSame(urgent.events, ['mark a', 'off a']);
  },
);
