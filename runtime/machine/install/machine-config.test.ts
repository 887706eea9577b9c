import t from 'tap';
import { parse } from 'yaml';
import { readConfigFacts, writeConfig } from './machine-config.ts';

const nothing = {
  cluster: undefined,
  secret: undefined,
  token: undefined,
  name: undefined,
  addresses: [],
  operators: [],
  expect: undefined,
};

t.test('writeConfig writes only the given options', async (t) => {
  const text = writeConfig({
    ...nothing,
    cluster: 'edge',
    secret: 'a secret: of # signs',
    addresses: ['192.0.2.1'],
  });
  t.same(parse(text), {
    cluster: { name: 'edge', secret: 'a secret: of # signs' },
    discovery: { addresses: ['192.0.2.1'] },
  });
  t.equal(parse(writeConfig(nothing)), null);
});

t.test('writeConfig refuses a secret that is too short', async (t) => {
  t.throws(() => writeConfig({ ...nothing, cluster: 'edge', secret: 'short' }), { message: /16 characters/ });
});

t.test('readConfigFacts knows the ports and whether containers are wanted', async (t) => {
  t.same(readConfigFacts('cluster: { network: { pods: 10.9.0.0/16 } }').ranges, { pods: '10.9.0.0/16' });
  t.same(readConfigFacts('# nothing\n'), {
    ports: [7443, 6443],
    metricsPort: 10_250,
    containers: true,
    hasCluster: false,
  });
  const text =
    'cluster: { name: a }\nnode: { containers: off }\napi: { enabled: false }\npeers: { port: 7000 }\n';
  t.same(readConfigFacts(text), {
    ports: [7000],
    metricsPort: 0,
    containers: false,
    hasCluster: true,
  });
});
