/** Converts every golden object of Kubernetes' own tests between JSON, YAML and protobuf. */
import { readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { parse } from 'yaml';
import { readGenerated, typesFile } from '../../../runtime/kubernetes/api/schemas/generated-files.ts';
import {
  decodeObject,
  encodeAs,
  encodeObject,
} from '../../../runtime/kubernetes/api/schemas/protobuf/codec.ts';
import type { JsonObject } from '../../../runtime/kubernetes/api/schemas/protobuf/json-value.ts';
import { Registry } from '../../../runtime/kubernetes/api/schemas/registry.ts';
import { openCache } from '../../base/cache/cache.ts';
import { provideSources } from './sources.ts';

t.setTimeout(180_000);

const registry = new Registry(readGenerated(typesFile).toString('utf8'));
const sources = await provideSources(openCache(), { offline: false });
const testdata = path.join(sources.go, 'k8s.io/api/testdata');

/**
 * An encoded WatchEvent does not name its type, so the decoder gets the type as an argument. Upstream's tests
 * do the same.
 */
const watchEvent = registry.type('io.k8s.apimachinery.pkg.apis.meta.v1.WatchEvent')!;

function decode(bytes: Uint8Array, name: string): JsonObject {
  return decodeObject(registry, bytes, name === 'core.v1.WatchEvent' ? { expected: watchEvent } : {});
}

function encode(object: JsonObject, name: string): Buffer {
  return name === 'core.v1.WatchEvent'
    ? encodeAs(registry, watchEvent, object)
    : encodeObject(registry, object);
}

/**
 * The golden objects are those of 1.32. These types have since got a field that Go writes even if it is
 * empty, so their bytes differ, and only their content is compared.
 */
const grown = ['core.v1.ListOptions', 'core.v1.Pod', 'core.v1.PodStatusResult'];

function isEncodedAs(object: JsonObject, name: string, bytes: Buffer): boolean {
  const encoded = encode(object, name);
  if (!grown.includes(name)) return encoded.equals(bytes);
  return JSON.stringify(decode(encoded, name)) === JSON.stringify(decode(bytes, name));
}

function namesIn(directory: string): readonly string[] {
  const files = readdirSync(directory).filter((file) => file.endsWith('.pb') && !file.includes('.after_'));
  return files.map((file) => file.replace(/\.pb$/, '')).sort();
}

t.test('codec converts every golden object of Kubernetes 1.32 between JSON, YAML and protobuf', async (t) => {
  const directory = path.join(testdata, 'HEAD');
  const names = namesIn(directory);
  t.equal(names.length, 171);
  for (const name of names) {
    const read = (extension: string): Buffer => readFileSync(path.join(directory, `${name}.${extension}`));
    const bytes = read('pb');
    const json = read('json').toString('utf8');
    const object = decode(bytes, name);
    const fromJson = JSON.parse(json) as JsonObject;
    const checks: Readonly<Record<string, boolean>> = {
      'protobuf to JSON, byte for byte': `${JSON.stringify(object, null, 2)}` === json.trimEnd(),
      'protobuf to protobuf': isEncodedAs(object, name, bytes),
      'JSON to protobuf': isEncodedAs(fromJson, name, bytes),
      'YAML to protobuf': isEncodedAs(parse(read('yaml').toString('utf8')) as JsonObject, name, bytes),
    };
    const failed = Object.keys(checks).filter((check) => !checks[check]);
    t.same(failed, [], name);
  }
});

for (const version of ['v1.30.0', 'v1.31.0']) {
  t.test(`codec converts objects of ${version} as Kubernetes 1.32 does`, async (t) => {
    const directory = path.join(testdata, version);
    const present = new Set(readdirSync(directory));
    let compared = 0;
    for (const name of namesIn(directory)) {
      // Skip kinds that Kubernetes has removed since this version.
      if (!present.has(`${name}.json`) || !namesIn(path.join(testdata, 'HEAD')).includes(name)) continue;
      const after = (extension: string): Buffer => {
        const changed = `${name}.after_roundtrip.${extension}`;
        return readFileSync(path.join(directory, present.has(changed) ? changed : `${name}.${extension}`));
      };
      const object = decode(readFileSync(path.join(directory, `${name}.pb`)), name);
      t.ok(isEncodedAs(object, name, after('pb')), `${name} in protobuf`);
      t.equal(JSON.stringify(object, null, 2), after('json').toString('utf8').trimEnd(), `${name} in JSON`);
      compared += 1;
    }
    t.ok(compared > 100, `${compared} objects`);
  });
}
