import t from 'tap';
import { fc } from '../../../../testing/fast-check.ts';
import type { ApiObject } from '../../../api/objects/object-bytes.ts';
import { isSameJson, type JsonObject } from '../../../api/schemas/protobuf/json-value.ts';
import { arbitraryObject } from '../../../api/schemas/testing/arbitrary-object.ts';
import { builtInGroupVersions } from '../../resources/built-in.ts';
import type { Resource } from '../../resources/resource.ts';
import { strategyOf } from '../strategies.ts';
import {
  created,
  describeErrors,
  normalize,
  registry,
  updated,
  withDefaults,
} from '../testing/strategy-steps.ts';

t.setTimeout(240_000);

const stored = builtInGroupVersions()
  .filter(({ group }) => group === '')
  .flatMap(({ resources }) => resources)
  .filter(({ storage }) => storage !== null);

/** The depth of the random objects. Five levels are enough to reach container probes and volume claims. */
const depth = 5;

function arbitrary({ group, version, kind }: Resource): fc.Arbitrary<ApiObject> {
  const type = registry.kind({ group, version, kind })!;
  return arbitraryObject(type, depth).map(
    ({ metadata, ...object }) =>
      ({
        ...object,
        kind,
        apiVersion: version,
        metadata: { ...(metadata as JsonObject), name: 'a' },
      }) as ApiObject,
  );
}

t.test('strategyOf returns a strategy for each stored resource, and throws for others', async (t) => {
  t.equal(stored.length, 15);
  for (const resource of stored) t.ok(strategyOf(resource), resource.resource);
  t.throws(() => strategyOf({ ...stored[0]!, resource: 'constructor' }));
});

for (const resource of stored) {
  const strategy = strategyOf(resource);
  t.test(`${resource.resource}: setDefaults changes nothing the second time`, async () => {
    const property = fc.property(arbitrary(resource), (object) => {
      const once = withDefaults(strategy, object);
      return isSameJson(withDefaults(strategy, once) as JsonObject, once as JsonObject);
    });
    await fc.assert(property, { numRuns: 60 });
  });

  t.test(`${resource.resource}: the checks never throw, whatever the object`, async () => {
    const pair = fc.tuple(arbitrary(resource), arbitrary(resource));
    const property = fc.property(pair, ([sent, other]) => {
      const [next, old] = [created(strategy, sent), created(strategy, other)];
      const updated = normalize(strategy.prepareUpdate?.(next, old) ?? next);
      const status = normalize(strategy.prepareStatusUpdate?.(next, old) ?? next);
      describeErrors([
        ...(strategy.check?.(updated) ?? []),
        ...(strategy.checkCreate?.(next) ?? []),
        ...(strategy.checkUpdate?.(updated, old) ?? []),
        ...(strategy.checkStatusUpdate?.(status, old) ?? []),
      ]);
      strategy.warn?.(next, null);
      strategy.warn?.(updated, old);
    });
    await fc.assert(property, { numRuns: 60 });
  });

  t.test(`${resource.resource}: checkUpdate finds no forbidden change if nothing changes`, async () => {
    const property = fc.property(arbitrary(resource), (sent) => {
      const old = created(strategy, sent);
      const next = updated(strategy, old, old);
      const isSame = isSameJson({ ...next } as JsonObject, { ...old } as JsonObject);
      const errors = strategy.checkUpdate?.(next, old) ?? [];
      const changes = errors.filter(({ message }) =>
        /immutable|may not change|may not be updated|not change fields/.test(message),
      );
      return isSame && changes.length === 0;
    });
    await fc.assert(property, { numRuns: 60 });
  });
}
