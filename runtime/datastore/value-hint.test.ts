import t from 'tap';
import { openSoloStore } from './testing/solo-store.ts';

const bytes = (text: string): Uint8Array => Buffer.from(text);
const range = { key: bytes('k'), end: bytes('l') };
const hint = { required: [bytes('red'), bytes('round')], unless: [bytes('?')] };

t.test('a range with a hint leaves out only unwanted values, on all pages', async (t) => {
  const { store } = await openSoloStore(t, t.testdir(), { overPort: true });
  const special: Readonly<Record<number, string>> = {
    5: 'round, red',
    300: 'red',
    301: '?',
    2199: 'red, round',
  };
  for (let first = 0; first < 2200; first += 100) {
    const success = Array.from({ length: 100 }, (_, index) => {
      const [key, value] = [bytes(`k${1000 + first + index}`), bytes(special[first + index] ?? 'blue')];
      return { operation: 'put', key, value } as const;
    });
    await store.transact({ success });
  }
  const read = async (limit: number) => {
    const { items, more } = await store.range({ ...range, limit }, { hint });
    return [items.map(({ key }) => Buffer.from(key).toString()).join(' '), more];
  };
  t.same(await read(0), ['k1005 k1301 k3199', false]);
  t.same(await read(2), ['k1005 k1301', true]);
  t.same(await read(3), ['k1005 k1301 k3199', false]);
  t.equal((await store.range({ ...range, keysOnly: true }, { hint })).items.length, 2200);
});

t.test('a hint applies to the version of each key at the revision that is read', async (t) => {
  const { store } = await openSoloStore(t, t.testdir());
  const put = (key: string, value: string) =>
    ({ operation: 'put', key: bytes(key), value: bytes(value) }) as const;
  await store.transact({ success: [put('k1', 'red, round'), put('k2', 'blue'), put('k3', 'red, round')] });
  const { revision } = await store.transact({
    success: [put('k1', 'blue'), put('k2', 'round, red'), { operation: 'delete', key: bytes('k3') }],
  });
  await store.transact({ success: [put('k1', 'red, round'), put('k2', 'blue')] });
  const { items, count } = await store.range({ ...range, revision, limit: 5 }, { hint });
  t.same([items.map(({ value }) => Buffer.from(value).toString()), count], [['round, red'], 2]);
});
