import { isDeepStrictEqual } from 'node:util';
import t from 'tap';
import { fc } from '../../testing/fast-check.ts';
import type { KeyValue } from './model.ts';
import { NewestVersions } from './newest-versions.ts';
import type { StateView } from './reading.ts';
import { openStateMachine } from './state-machine.ts';
import { applyAll, bytes, del, put, text, transaction } from './testing/machine.ts';

const names = ['a', 'ab', 'b'] as const;

function describe(item: KeyValue | null | undefined): unknown {
  return item && [text(item.key), text(item.value), item.createRevision, item.modifyRevision, item.version];
}

function readAll(view: StateView): unknown {
  const page = view.changes(1, 100, true);
  const changes = page.kind === 'changes' ? page.changes : [];
  return [
    names.map((name) => describe(view.get(bytes(name)))),
    changes.map((change) => [describe(change), describe(change.previous)]),
  ];
}

t.test('a state returns the same versions and changes as a copy with empty caches', async () => {
  const change = fc.record({
    key: fc.constantFrom(...names),
    value: fc.option(fc.string({ maxLength: 3 })),
    isReadFirst: fc.boolean(),
  });
  await fc.assert(
    fc.property(fc.array(change, { maxLength: 20 }), (changes) => {
      const machine = openStateMachine(':memory:');
      for (const { key, value, isReadFirst } of changes) {
        if (isReadFirst) machine.view.get(bytes(key));
        applyAll(machine, transaction(value === null ? del(key) : put(key, value)));
      }
      const cached = readAll(machine.view);
      const copy = openStateMachine(machine.serialize());
      const isSame = isDeepStrictEqual(cached, readAll(copy.view));
      for (const each of [machine, copy]) each.close();
      return isSame;
    }),
  );
});

t.test('NewestVersions forgets a key whose new value is too large to keep', async (t) => {
  const cache = new NewestVersions();
  const version = (length: number): KeyValue => {
    const numbers = { createRevision: 1, modifyRevision: length, version: 1, lease: 0 };
    return { key: bytes('a'), value: new Uint8Array(length), ...numbers };
  };
  cache.changed(bytes('a'), version(1));
  t.equal(cache.find(bytes('a'))?.modifyRevision, 1);
  cache.changed(bytes('a'), version(2_000_000));
  t.equal(cache.find(bytes('a')), undefined);
});
