import t from 'tap';
import { checkPartialConfig } from './partial.ts';

t.test('checkPartialConfig takes any part of a configuration', async (t) => {
  for (const text of [
    'node: { name: edge-1 }',
    'cluster: { failureDomain: rack-2 }\ndiscovery: { addresses: [192.0.2.11] }',
    'datastore:\n  spaceLimitBytes: 1073741824\n',
  ])
    t.doesNotThrow(() => checkPartialConfig(text, 'trivet.yaml'), text);
});

t.test('checkPartialConfig names each problem with its line', async (t) => {
  for (const [text, message] of [
    ['node:\n  nam: edge', 'trivet.yaml, line 2: node.nam: there is no such field; did you mean "name"?'],
    ['cluster: { secret: short }', /^trivet\.yaml, line 1: cluster\.secret: must be at least 16 characters/],
    ['\nclutser: {}', /line 2: clutser: there is no such field; did you mean "cluster"\?/],
    ['datastore: { etcd: {} }', /datastore\.etcd\.endpoints: is missing/],
    ['', /line 1: a configuration is a map/],
    ['a: [', /this is not YAML/],
  ] as const)
    t.throws(() => checkPartialConfig(text, 'trivet.yaml'), { message });
});

t.test('checkPartialConfig refuses a text that is too long for a device', async (t) => {
  const serials = Array.from({ length: 8_000 }, (_, index) => `SN${10_000 + index}`);
  const text = JSON.stringify({ cluster: { enrolment: { serials } } });
  t.throws(() => checkPartialConfig(text, 'c.yaml'), {
    message: /^c\.yaml, line 1: it has \d+ characters, but a device reads at most 65536/,
  });
  t.same(
    checkPartialConfig(
      JSON.stringify({ cluster: { enrolment: { serials: serials.slice(0, 5_000) } } }),
      'c.yaml',
    ),
    [],
  );
});

t.test('checkPartialConfig names machine.yaml as the place for the network of a machine', async (t) => {
  const text = 'cluster: { name: edge }\nnetwork: { dns: [192.0.2.53] }\n';
  t.match(checkPartialConfig(text, 'trivet.yaml', 'ignored'), [
    'trivet.yaml, line 2: network: there is no such field; write it into machine.yaml on the boot partition, or into network.yaml for running machines',
  ]);
});
