import t from 'tap';
import { fc } from '../../testing/fast-check.ts';
import { OwnKeyCache } from './own-key-cache.ts';
import { openStateMachine } from './state-machine.ts';
import { applyAll, bytes, del, put, text, transaction } from './testing/machine.ts';

const names = ['\0a', '\0ab', '\0b', '\x01', 'a'] as const;

t.test('view.get and view.items always return the newest values, even for cached keys', async () => {
  const change = fc.record({ key: fc.constantFrom(...names), value: fc.option(fc.string({ maxLength: 3 })) });
  await fc.assert(
    fc.property(fc.array(fc.array(change, { minLength: 1, maxLength: 3 }), { maxLength: 20 }), (commands) => {
      const machine = openStateMachine(':memory:');
      const model = new Map<string, string>();
      for (const changes of commands) {
        const latest = new Map(changes.map(({ key, value }) => [key, value]));
        const operations = [...latest].map(([key, value]) => (value === null ? del(key) : put(key, value)));
        applyAll(machine, transaction(...operations));
        for (const [key, value] of latest) value === null ? model.delete(key) : model.set(key, value);
        for (const name of names) {
          const found = machine.view.get(bytes(name));
          if ((found && text(found.value)) !== (model.get(name) ?? null)) return false;
        }
        const listed = machine.view.items({ key: bytes('\0'), end: bytes('\x01') });
        // `splice` empties the returned list, but must not empty the cached one.
        const got = listed.splice(0).map(({ key, value }) => `${text(key)}=${text(value)}`);
        const wanted = [...model]
          .filter(([key]) => key.startsWith('\0'))
          .map(([key, value]) => `${key}=${value}`);
        if (got.join() !== wanted.sort().join()) return false;
      }
      machine.close();
      return true;
    }),
  );
});

t.test("OwnKeyCache keeps a key until one of the cluster's own keys changes", async (t) => {
  const cache = new OwnKeyCache();
  let reads = 0;
  const read = (): null => {
    reads += 1;
    return null;
  };
  cache.get(bytes('\0a'), read);
  cache.forget(bytes('user'));
  cache.get(bytes('\0a'), read);
  t.equal(reads, 1);
  cache.forget(bytes('\0b'));
  cache.get(bytes('\0a'), read);
  t.equal(reads, 2);
});
