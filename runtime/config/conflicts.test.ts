import t from 'tap';
import { checkPartialConfig } from './partial.ts';
import { YamlFaultsError } from './yaml-faults.ts';

/** Returns the messages for a text on the boot partition. */
function faultsOf(text: string): string {
  try {
    checkPartialConfig(text, 'c.yaml');
  } catch (error) {
    if (!(error instanceof YamlFaultsError)) throw error;
    return error.message;
  }
  return '';
}

const secret = 'name: edge, secret: 0123456789abcdef';
const voucherFor = (cluster: string): string =>
  `v1.${Buffer.from(JSON.stringify({ cluster })).toString('base64url')}.${'A'.repeat(86)}.${'A'.repeat(43)}`;

t.test('findConflicts finds fields that contradict each other', async (t) => {
  const cases: readonly (readonly [string, RegExp])[] = [
    [
      `cluster: { ${secret}, expect: 3, enrolment: { nodes: 2 } }`,
      /cluster\.enrolment\.nodes: 3 machines begin/,
    ],
    [
      `cluster: { ${secret}, expect: 2, enrolment: { serials: [a] } }`,
      /enrolment\.serials: 2 machines begin/,
    ],
    [
      `cluster: { ${secret}, voucher: ${voucherFor('shop')} }`,
      /voucher: it admits a machine to the cluster "shop"/,
    ],
    [
      'peers: { port: 7000 }\napi: { port: 7000 }',
      /^c\.yaml, line 2: api\.port: peers and api cannot both listen/,
    ],
    [
      'peers: { address: 192.0.2.1 }\ndatastore: { etcdApi: { port: 7443, tls: { ca: /a, certificate: /b, key: /c } } }',
      /datastore\.etcdApi\.port: peers and datastore\.etcdApi cannot both/,
    ],
    ['api: { version: 1.32 }', /api\.version: .*not 1\.32: remove api\.version.*trivet upgrade-kubernetes/],
    ['datastore: { heartbeatMilliseconds: 400 }', /datastore\.electionMilliseconds: must be at least twice/],
    ['discovery: { mdns: false, mdnsInterface: 192.0.2.1 }', /mdnsInterface: is for multicast DNS/],
  ];
  for (const [text, message] of cases) t.match(faultsOf(text), message);
});

t.test('findConflicts accepts valid combinations, and ignores fields that are not set', async (t) => {
  for (const text of [
    `cluster: { ${secret}, expect: 1, enrolment: { nodes: 1 } }`,
    `cluster: { ${secret}, voucher: ${voucherFor('edge')} }`,
    'cluster: { enrolment: { nodes: 1 } }',
    'peers: { port: 7000, address: 192.0.2.1 }\napi: { port: 7000, address: 192.0.2.2 }',
    'peers: { port: 7000 }\napi: { port: 7000, enabled: false }',
    'peers: { port: 0 }\napi: { port: 0 }',
  ])
    t.equal(faultsOf(text), '', text);
});
