/** Applies each kind's defaults and validation to the golden objects of Kubernetes' own tests. */
import { readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import type { ApiObject } from '../../../runtime/kubernetes/api/objects/object-bytes.ts';
import { readGenerated, typesFile } from '../../../runtime/kubernetes/api/schemas/generated-files.ts';
import { decodeObject, encodeObject } from '../../../runtime/kubernetes/api/schemas/protobuf/codec.ts';
import type { JsonObject } from '../../../runtime/kubernetes/api/schemas/protobuf/json-value.ts';
import { Registry } from '../../../runtime/kubernetes/api/schemas/registry.ts';
import { strategyOf } from '../../../runtime/kubernetes/apiserver/kinds/strategies.ts';
import { builtInGroupVersions } from '../../../runtime/kubernetes/apiserver/resources/built-in.ts';
import { openCache } from '../../base/cache/cache.ts';
import { provideSources } from './sources.ts';

t.setTimeout(180_000);

const registry = new Registry(readGenerated(typesFile).toString('utf8'));
const sources = await provideSources(openCache(), { offline: false });
const directory = path.join(sources.go, 'k8s.io/api/testdata/HEAD');
const files = new Set(readdirSync(directory));
const stored = builtInGroupVersions()
  .flatMap(({ resources }) => resources)
  .filter(({ storage }) => storage !== null);

function written(object: JsonObject): JsonObject {
  return decodeObject(registry, encodeObject(registry, object)) as JsonObject;
}

t.test(
  'setDefaults changes nothing in a second call, check and warn never throw, and errors have a field and a message',
  async (t) => {
    let count = 0;
    for (const resource of stored) {
      const { group, version, kind } = resource;
      const file = `${group === '' ? 'core' : group}.${version}.${kind}.json`;
      if (!files.has(file)) continue;
      count += 1;
      const strategy = strategyOf(resource);
      const golden = JSON.parse(readFileSync(path.join(directory, file), 'utf8')) as JsonObject;
      const setDefaults = (object: JsonObject): JsonObject =>
        written((strategy.setDefaults?.(object as ApiObject) ?? object) as JsonObject);
      const filled = setDefaults(golden);
      t.same(setDefaults(filled), filled, file);
      const object = (strategy.prepareCreate?.(filled as ApiObject, golden as ApiObject) ??
        filled) as ApiObject;
      // Golden objects have made-up values, so `check` may refuse them.
      // Each error must name a field and have a message.
      for (const { field, message } of strategy.check?.(object) ?? []) t.ok(field !== '' && message !== '');
      t.ok(strategy.warn?.(object, null) ?? true);
    }
    t.ok(count > 40, `${count} kinds`);
  },
);
