/** Tests properties that all kinds outside the core group share, with random objects. */
import assert from 'node:assert/strict';
import t from 'tap';
import { fc } from '../../../testing/fast-check.ts';
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import { arbitraryObject } from '../../api/schemas/testing/arbitrary-object.ts';
import type { Strategy } from '../handlers/served-kind.ts';
import { builtInGroupVersions } from '../resources/built-in.ts';
import type { Resource } from '../resources/resource.ts';
import { strategies } from './strategies.ts';
import { normalize, registry } from './testing/strategy-steps.ts';

const stored = builtInGroupVersions()
  .flatMap(({ resources }) => resources)
  .filter(({ group, storage }) => storage !== null && group !== '');

t.test('strategies has exactly the stored resources outside the core group', async (t) => {
  const names = [...new Set(stored.map(({ group, resource }) => `${group}/${resource}`))].sort();
  const others = Object.keys(strategies).filter((name) => !name.startsWith('/'));
  t.same(others.sort(), names);
});

for (const resource of stored) {
  const strategy = strategies[`${resource.group}/${resource.resource}`];
  if (strategy === undefined) continue;
  t.test(
    `${resource.group}/${resource.version} ${resource.resource}: the strategy never throws, and setDefaults changes nothing the second time`,
    async (t) => {
      const objects = arbitrary(resource);
      await fc.assert(
        fc.property(objects, (object) => {
          const { setDefaults = (same: ApiObject) => same } = strategy;
          const once = normalize(setDefaults(normalize(object)));
          assert.deepEqual(normalize(setDefaults(once)), once);
        }),
        { numRuns: 30 },
      );
      await fc.assert(
        fc.property(objects, objects, (next, old) => callAll(strategy, next, old)),
        { numRuns: 30 },
      );
      t.pass('no function of the strategy throws');
    },
  );
}

function arbitrary({ group, version, kind }: Resource): fc.Arbitrary<ApiObject> {
  const type = registry.kind({ group, version, kind });
  if (type === null) throw new Error(`${kind} has no schema`);
  const apiVersion = `${group}/${version}`;
  return arbitraryObject(type, 6).map(
    (object) => ({ metadata: {}, ...object, kind, apiVersion }) as ApiObject,
  );
}

/**
 * Calls the functions of a strategy, and checks that they do not throw and that their errors are well-formed.
 */
function callAll(strategy: Strategy, next: ApiObject, before: ApiObject): void {
  const old = normalize(before);
  const sent = normalize(next);
  const filled = normalize(strategy.setDefaults?.(sent) ?? sent);
  for (const object of [sent, filled]) {
    const made = normalize(strategy.prepareCreate?.(object, object) ?? object);
    const changed = normalize(strategy.prepareUpdate?.(object, old) ?? object);
    normalize(strategy.prepareStatusUpdate?.(object, old) ?? object);
    const errors = [
      ...(strategy.check?.(object) ?? []),
      ...(strategy.check?.(made) ?? []),
      ...(strategy.checkCreate?.(made) ?? []),
      ...(strategy.checkUpdate?.(changed, old) ?? []),
      ...(strategy.checkStatusUpdate?.(object, old) ?? []),
    ];
    for (const { field, message, reason } of errors) {
      if (![field, message, reason].every((text) => typeof text === 'string' && text !== '')) {
        throw new Error(`an error lacks its reason, field or message: ${reason} ${field} ${message}`);
      }
      // Some messages are copied from Kubernetes, and contain "undefined" on purpose.
      const words = message.replace(/must be (true or )?undefined/, '');
      if (/undefined|\[object|NaN/.test(words)) throw new Error(`${field}: ${message}`);
    }
    strategy.warn?.(object, null);
    strategy.warn?.(object, old);
  }
}
