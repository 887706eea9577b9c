import t from 'tap';
import { openApiV3, unpacked } from './openapi.ts';

const texts = new Map(openApiV3().map(({ name, gzip }) => [name, unpacked(gzip()).toString()]));

t.test('an enum has its values even if their constants refer to constants of another package', async (t) => {
  const { components } = JSON.parse(texts.get('apis/discovery.k8s.io/v1') ?? '');
  const { properties } = components.schemas['io.k8s.api.discovery.v1.EndpointSlice'];
  t.same(properties.addressType.enum, ['FQDN', 'IPv4', 'IPv6']);
});

t.test('no document has an empty enum, which would forbid every value', async (t) => {
  t.ok(texts.size > 20);
  for (const [name, text] of texts) t.notOk(/"enum":\s*\[\s*\]/.test(text), name);
});
