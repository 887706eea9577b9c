import t from 'tap';
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import { type DefaultObject, flowControlDefaults, repairedDefault } from './flow-control.ts';

const find = (name: string): DefaultObject =>
  flowControlDefaults.find(({ object }) => object.metadata.name === name) as DefaultObject;
const autoUpdate = 'apf.kubernetes.io/autoupdate-spec';

/** The object as the server stores it, with defaults filled in. */
function stored(
  { object }: DefaultObject,
  annotation: string | null,
  more: object = {},
  generation = 1,
): ApiObject {
  const annotations = annotation === null ? {} : { [autoUpdate]: annotation };
  const spec = { ...(object.spec as object), filledIn: 1, ...more };
  return { ...object, metadata: { ...object.metadata, generation, annotations }, spec };
}

t.test('repairedDefault returns null if the object already has all wanted fields', async (t) => {
  for (const wanted of flowControlDefaults) t.equal(repairedDefault(wanted, stored(wanted, 'true')), null);
});

t.test('repairedDefault lets users turn off updates only for suggested objects', async (t) => {
  const changed = { matchingPrecedence: 7 };
  const suggested = find('probes');
  t.match(repairedDefault(suggested, stored(suggested, 'true', changed)), {
    spec: { matchingPrecedence: 2 },
  });
  t.equal(repairedDefault(suggested, stored(suggested, 'false', changed)), null);
  const mandatory = find('catch-all');
  const level = { type: 'Exempt' };
  const repaired = repairedDefault(mandatory, stored(mandatory, 'false', level));
  t.match(repaired, { metadata: { annotations: { [autoUpdate]: 'true' } }, spec: { type: 'Limited' } });
});

t.test('repairedDefault sets a missing annotation to false only if a user changed the spec', async (t) => {
  const wanted = find('probes');
  const untouched = repairedDefault(wanted, stored(wanted, null, { matchingPrecedence: 7 }));
  t.match(untouched, {
    metadata: { annotations: { [autoUpdate]: 'true' } },
    spec: { matchingPrecedence: 2 },
  });
  const touched = repairedDefault(wanted, stored(wanted, null, { matchingPrecedence: 7 }, 2));
  t.match(touched, { metadata: { annotations: { [autoUpdate]: 'false' } }, spec: { matchingPrecedence: 7 } });
});
