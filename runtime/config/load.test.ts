import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import t, { type Test } from 'tap';
import { empty } from '../testing/empty.ts';
import { type Collected, encodeCollected } from './collect/collected.ts';
import { configWarnings, explainConfig } from './explain.ts';
import { type LoadedConfig, loadConfig } from './load.ts';
import { withoutSecrets } from './without-secrets.ts';

const own = `cluster: { name: edge, secret: 0123456789abcdef, expect: 3 }
discovery: { addresses: [192.0.2.1, 192.0.2.2] }
roles: { voters: 3 }
`;

function load(t: Test, text: string, over: string | null) {
  const directory = mkdtempSync(path.join(tmpdir(), 'trivet-config-'));
  t.teardown(() => rmSync(directory, { recursive: true }));
  const at = (name: string): string => path.join(directory, name);
  writeFileSync(at('config.yaml'), text);
  if (over !== null) writeFileSync(at('trivet.yaml'), over);
  return loadConfig({ ...onlyImage(at('config.yaml')), bootPartition: at('trivet.yaml') });
}

const onlyImage = (image: string) => ({ image, bootPartition: null, collected: null, credentials: null });

const warnings = (loaded: LoadedConfig): readonly string[] => configWarnings(explainConfig(loaded));

/** The problem of the only source besides the image. */
const problemOf = ({ layers }: LoadedConfig): string | null => layers[1]!.problem;

t.test('loadConfig merges maps and replaces lists', async (t) => {
  const over =
    'cluster:\r\n  secret: fedcba9876543210\r\n  weight: 7\r\ndiscovery:\r\n  addresses: [192.0.2.9]\r\n';
  const loaded = load(t, own, over);
  const { state, config } = loaded;
  t.equal(problemOf(loaded), null);
  t.equal(state, 'complete');
  t.match(config.cluster, { name: 'edge', secret: 'fedcba9876543210', expect: 3, weight: 7 });
  t.same(config.discovery.addresses, ['192.0.2.9']);
  t.equal(config.roles.voters, 3);
});

t.test('loadConfig uses the image’s configuration if there is no other', async (t) => {
  const ornament = '#'.repeat(60);
  for (const over of [null, '', '# cluster:\n#   name: NAME\n\n', `${ornament}\n# nothing\n${ornament}`]) {
    const loaded = load(t, own, over);
    t.same([loaded.state, loaded.config.cluster?.name, problemOf(loaded)], ['complete', 'edge', null]);
  }
});

t.test('loadConfig reports an invalid file on the boot partition, and ignores it', async (t) => {
  const cases: readonly (readonly [string, RegExp])[] = [
    [
      'cluster:\n  nmae: other\n',
      /trivet\.yaml, line 2: cluster\.nmae: there is no such field; did you mean "name"\?/,
    ],
    ['node: {}\nroles:\n  voters: 4\n', /trivet\.yaml, line 3: roles\.voters: must be odd/],
    ['cluster: edge\n', /trivet\.yaml, line 1: cluster: must be a map of fields, not the text "edge"/],
    ['cluster: {name: a\n', /trivet\.yaml, line \d: this is not YAML/],
    ['- a list\n', /trivet\.yaml, line 1: a configuration is a map/],
  ];
  for (const [over, message] of cases) {
    const loaded = load(t, own, over);
    const { state, config } = loaded;
    t.match(problemOf(loaded), message);
    t.same([state, config.cluster?.name, config.roles.voters], ['complete', 'edge', 3]);
  }
});

t.test('loadConfig uses the saved configuration if the boot partition or its file is unusable', async (t) => {
  const directory = mkdtempSync(path.join(tmpdir(), 'trivet-config-'));
  t.teardown(() => rmSync(directory, { recursive: true }));
  const at = (name: string): string => path.join(directory, name);
  mkdirSync(at('data'));
  mkdirSync(at('efi'));
  writeFileSync(at('config.yaml'), `dataDirectory: ${at('data')}\n`);
  writeFileSync(at('data/trivet.yaml'), 'cluster: { name: kept, secret: 0123456789abcdef }\n');
  const load = () => loadConfig({ ...onlyImage(at('config.yaml')), bootPartition: at('efi/trivet.yaml') });
  t.match(load(), {
    state: /^complete$/,
    config: { cluster: { name: 'kept' } },
    layers: [Object, { serves: 'kept', problem: /efi cannot be read/ }],
    toKeep: empty,
  });
  writeFileSync(at('efi/trivet.yaml'), 'clutser: {}\n');
  t.has(load(), { state: 'complete', config: { cluster: { name: 'kept' } } });
  t.match(problemOf(load()), /line 1: clutser/);
  t.match(warnings(load()), [
    /^The configuration on the boot partition cannot be used, so its last valid version/,
  ]);
  writeFileSync(at('data/trivet.yaml'), 'of: another version\n');
  t.match(load(), { state: 'waiting', layers: [Object, { serves: 'nothing', problem: /line 1: clutser/ }] });
  t.match(warnings(load()), [/^The configuration on the boot partition cannot be used: /]);
  rmSync(at('efi/trivet.yaml'));
  writeFileSync(at('efi/other'), '');
  writeFileSync(at('data/trivet.yaml'), 'cluster: { name: kept, secret: 0123456789abcdef }\n');
  t.match(
    load(),
    { state: 'waiting', layers: [Object, { serves: 'nothing', problem: null }] },
    'the saved text is not used after the file was deleted from the boot partition',
  );
  t.same(
    load().toKeep,
    [{ file: at('data/trivet.yaml'), text: null }],
    'toKeep asks the caller to delete the saved text too',
  );
});

t.test('loadConfig returns "waiting" until it finds the name and the secret of the cluster', async (t) => {
  t.equal(load(t, 'roles: { voters: 3 }\n', null).state, 'waiting');
  const named = load(t, 'roles: { voters: 5 }\n', 'cluster: { name: edge, secret: 0123456789abcdef }\n');
  t.same([named.state, named.config.roles.voters], ['complete', 5]);
  const half = load(t, 'roles: { voters: 3 }\n', 'cluster:\n  name: edge\n');
  t.equal(half.state, 'waiting');
  t.match(problemOf(half), /trivet\.yaml, line 1: cluster\.secret: is missing/);
});

t.test('loadConfig throws if the image’s own file is invalid or missing', async (t) => {
  t.throws(
    () => load(t, 'clutser: {}\n', null),
    /config\.yaml, line 1: clutser: there is no such field; did you mean "cluster"\?/,
  );
  t.throws(
    () => load(t, 'cluster: { name: edge, sceret: 0123456789abcdef }\n', null),
    /cluster\.sceret: there is no such field; did you mean "secret"\?[\s\S]*cluster\.secret: is missing/,
  );
  t.throws(
    () => loadConfig(onlyImage('/nowhere/config.yaml')),
    /\/nowhere\/config\.yaml: the configuration cannot be read: it does not exist/,
  );
});

/** Makes the files of a machine. A test can add a configuration from the platform and a credential. */
function makeMachine(t: Test) {
  const directory = mkdtempSync(path.join(tmpdir(), 'trivet-config-'));
  t.teardown(() => rmSync(directory, { recursive: true }));
  const at = (name: string): string => path.join(directory, name);
  for (const name of ['data', 'efi', 'credentials']) mkdirSync(at(name));
  writeFileSync(
    at('config.yaml'),
    `dataDirectory: ${at('data')}\nroles: { voters: 3 }\nnode: { name: one }\n`,
  );
  writeFileSync(
    at('efi/trivet.yaml'),
    'node: { name: two }\ncluster: { name: a, secret: 0123456789abcdef }\n',
  );
  const places = {
    image: at('config.yaml'),
    bootPartition: at('efi/trivet.yaml'),
    collected: at('platform.json'),
    credentials: at('credentials'),
  };
  const load = (): LoadedConfig => {
    const loaded = loadConfig(places);
    // The agent saves these texts in the same way.
    for (const { file, text } of loaded.toKeep)
      text === null ? rmSync(file, { force: true }) : writeFileSync(file, text);
    return loaded;
  };
  const platformSays = (sight: Collected['sight'], tags: Collected['tags'] = null): void =>
    writeFileSync(places.collected, encodeCollected({ place: 'user data of EC2', sight, tags }));
  return { at, load, platformSays };
}

t.test('loadConfig prefers the platform to the boot partition, and the credential to both', async (t) => {
  const { at, load, platformSays } = makeMachine(t);
  t.equal(load().config.node.name, 'two');
  platformSays({ kind: 'text', text: '#trivet\nnode: { name: three }\ncluster: { weight: 3 }\n' });
  t.has(load().config, { node: { name: 'three' }, cluster: { name: 'a', weight: 3 } });
  writeFileSync(at('credentials/trivet.config'), 'node: { name: four }\n');
  t.has(load().config, { node: { name: 'four' }, cluster: { name: 'a', weight: 3 } });
});

t.test(
  'loadConfig uses the saved text until the platform delivers a valid text or reports that it has none',
  async (t) => {
    const { at, load, platformSays } = makeMachine(t);
    const isThree = () => load().config.node.name === 'three';
    platformSays({ kind: 'text', text: 'node: { name: three }' });
    t.ok(isThree());
    platformSays({ kind: 'unreadable', problem: 'EC2 metadata: no answer' });
    t.ok(isThree());
    t.match(warnings(load()), [
      /of the platform cannot be used, so its last valid version stays in force: EC2 metadata/,
    ]);
    platformSays({ kind: 'away', note: 'no disk' });
    t.ok(isThree());
    t.same(warnings(load()), [], 'a removed disk is not a problem');
    platformSays({ kind: 'text', text: 'node: { nam: four }' });
    t.ok(isThree());
    t.match(warnings(load()), [/user data of EC2, line 1: node\.nam: there is no such field/]);
    writeFileSync(at('platform.json'), '{"place":');
    t.ok(isThree());
    t.match(warnings(load()), [/platform\.json is damaged/]);
    rmSync(at('platform.json'));
    t.ok(isThree());
    platformSays({ kind: 'nothing', note: 'has none' });
    t.equal(load().config.node.name, 'two');
    platformSays({ kind: 'away', note: 'no disk' });
    t.equal(load().config.node.name, 'two');
  },
);

t.test('loadConfig drops a saved configuration that is not valid with the present sources', async (t) => {
  const { at, load, platformSays } = makeMachine(t);
  platformSays({ kind: 'text', text: 'cluster: { weight: 3 }' });
  t.equal(load().config.cluster?.weight, 3);
  rmSync(at('efi/trivet.yaml'));
  writeFileSync(at('efi/other'), '');
  platformSays({ kind: 'away', note: 'no disk' });
  const loaded = load();
  t.equal(loaded.state, 'waiting');
  t.match(warnings(loaded), [/user data of EC2, as last read, line 1: cluster\.name: is missing/]);
});

t.test('loadConfig reports an unreadable credential', async (t) => {
  const { at, load } = makeMachine(t);
  mkdirSync(at('credentials/trivet.config'));
  t.equal(load().state, 'complete');
  t.match(warnings(load()), [/in the credential cannot be used: .*trivet\.config cannot be read/]);
});

t.test('loadConfig prefers the file of "trivet join" to the image and the boot partition', async (t) => {
  const directory = t.testdir({});
  const at = (name: string): string => path.join(directory, name);
  writeFileSync(at('config.yaml'), `dataDirectory: ${directory}\ndiscovery: { addresses: [192.0.2.1] }\n`);
  writeFileSync(at('trivet.yaml'), 'discovery: { addresses: [192.0.2.2] }\n');
  const read = () => loadConfig({ ...onlyImage(at('config.yaml')), bootPartition: at('trivet.yaml') });
  t.same([read().state, read().layers.length], ['waiting', 2]);
  const token = `t1-${'0'.repeat(8)}-${'0'.repeat(32)}-${'0'.repeat(32)}`;
  const joined = `cluster: { name: edge, token: ${token} }\ndiscovery: { addresses: [192.0.2.3] }\n`;
  writeFileSync(at('join.yaml'), joined);
  const loaded = read();
  t.match(loaded.config, { cluster: { name: 'edge', token }, discovery: { addresses: [/^192\.0\.2\.3$/] } });
  t.match(loaded.layers[2], { name: 'join', place: at('join.yaml'), serves: 'now' });
  t.ok(
    loaded.keptFiles.includes(at('join.yaml')),
    'keptFiles has join.yaml, so that a member removes the token from it',
  );
  t.notOk(loaded.toKeep.some(({ file }) => file === at('join.yaml')));
  writeFileSync(at('join.yaml'), 'cluster: [\n');
  t.same(
    [read().state, warnings(read()).length],
    ['waiting', 1],
    'an invalid join.yaml is ignored, with a warning',
  );
});

const nothing = { kind: 'nothing', note: 'is empty' } as const;
const tags = {
  place: 'tags of EC2',
  peers: ['192.0.2.7', 'a.example'],
  cluster: null,
  zone: 'b',
  problems: [],
};

t.test('loadConfig prefers a cloud’s tags to the image, and all other sources to the tags', async (t) => {
  const { at, load, platformSays } = makeMachine(t);
  platformSays(nothing, tags);
  t.match(load().config, {
    discovery: { addresses: tags.peers },
    cluster: { name: /^a$/, failureDomain: /^b$/ },
  });
  const report = explainConfig(load());
  t.match(
    report.values.find(({ path }) => path.join('.') === 'cluster.failureDomain'),
    {
      value: /^b$/,
      origin: { source: 'tags', place: 'tags of EC2', line: 0 },
    },
  );
  t.same(report.sources.map(({ name }) => name).slice(0, 2), ['image', 'tags']);
  writeFileSync(at('credentials/trivet.config'), 'cluster: { failureDomain: rack-7 }\n');
  t.match(load().config, { discovery: { addresses: tags.peers }, cluster: { failureDomain: 'rack-7' } });
  writeFileSync(at('credentials/trivet.config'), 'discovery: { addresses: [] }\n');
  t.match(load().config, { discovery: { addresses: empty }, cluster: { failureDomain: /^b$/ } });
});

t.test(
  'loadConfig uses the saved tags of an unreachable cloud until the cloud reports new tags',
  async (t) => {
    const { load, platformSays } = makeMachine(t);
    const domain = () => load().config.cluster?.failureDomain;
    platformSays(nothing, tags);
    t.equal(domain(), 'b');
    platformSays({ kind: 'unreadable', problem: 'EC2 metadata: no answer' });
    t.equal(domain(), 'b');
    t.match(load().layers[1], { name: 'tags', serves: 'kept', problem: null });
    platformSays(nothing, { ...tags, zone: null });
    t.equal(domain(), undefined);
  },
);

t.test('loadConfig ignores and reports peers of another cluster', async (t) => {
  const { load, platformSays } = makeMachine(t);
  platformSays(nothing, { ...tags, cluster: 'other', problems: ['"x" in trivet-peers is no address'] });
  t.match(load().config, { discovery: { addresses: empty }, cluster: { name: /^a$/, failureDomain: /^b$/ } });
  t.match(warnings(load()), [
    /^The configuration from the tags of this machine is only used in part: "x" in .*; the tag trivet-cluster names the cluster "other"/,
  ]);
  platformSays(nothing, { ...tags, cluster: 'a' });
  t.same(load().config.discovery.addresses, tags.peers);
  t.same(warnings(load()), []);
});

t.test('loadConfig still returns "waiting" if only tags name a cluster', async (t) => {
  const directory = t.testdir({});
  const at = (name: string): string => path.join(directory, name);
  writeFileSync(at('config.yaml'), `dataDirectory: ${directory}\n`);
  const collected = at('platform.json');
  writeFileSync(
    collected,
    encodeCollected({ place: 'EC2', sight: nothing, tags: { ...tags, cluster: 'edge' } }),
  );
  const loaded = loadConfig({ ...onlyImage(at('config.yaml')), collected });
  t.match(loaded, { state: 'waiting', config: { discovery: { addresses: tags.peers } } });
  t.equal(loaded.config.cluster, undefined);
});

t.test('loadConfig ignores and reports unknown fields, and uses the rest', async (t) => {
  const over = 'cluster:\n  weight: 7\n  colour: red\nhostname: kitchen\nnetwork: { dns: [192.0.2.1] }\n';
  const loaded = load(t, `${own}future: { a: 1 }\n`, over);
  t.same([problemOf(loaded), loaded.config.cluster?.weight, loaded.config.cluster?.name], [null, 7, 'edge']);
  const said = warnings(loaded);
  t.match(said, [
    /config\.yaml, line 4: future: there is no such field; .*\. It is ignored, and the rest is used\.$/,
    /trivet\.yaml, line 3: cluster\.colour: there is no such field; known here: name, secret/,
    /trivet\.yaml, line 4: hostname: there is no such field; write "node\.name" instead\. It is ignored/,
    /trivet\.yaml, line 5: network: there is no such field/,
  ]);
  const many = Array.from({ length: 5_000 }, (_, index) => `k${index}: 1\n`).join('');
  t.equal(
    warnings(load(t, own, `node: { name: a }\n${many}`)).length,
    21,
    'only the first 20 unknown fields are listed, and the rest are counted',
  );
});

t.test('loadConfig reads UTF-8 and encodings with a byte-order mark, and refuses others', async (t) => {
  const directory = mkdtempSync(path.join(tmpdir(), 'trivet-config-'));
  t.teardown(() => rmSync(directory, { recursive: true }));
  const at = (name: string): string => path.join(directory, name);
  const text = 'cluster:\n  name: edge\n  secret: Küchengeheimnis-2026\n';
  for (const name of ['efi', 'credentials']) mkdirSync(at(name));
  writeFileSync(at('config.yaml'), Buffer.from('\uFEFFroles: { voters: 5 }\n', 'utf16le'));
  const places = { ...onlyImage(at('config.yaml')), bootPartition: at('efi/trivet.yaml') };
  writeFileSync(at('efi/trivet.yaml'), Buffer.from(`\uFEFF${text}`, 'utf16le'));
  t.match(loadConfig(places).config, { cluster: { secret: 'Küchengeheimnis-2026' }, roles: { voters: 5 } });
  writeFileSync(at('efi/trivet.yaml'), Buffer.from(text, 'latin1'));
  const refused = loadConfig(places);
  t.equal(refused.state, 'waiting');
  t.match(problemOf(refused), /efi\/trivet\.yaml, line 3: this file is not UTF-8; save it as UTF-8$/);
  writeFileSync(at('credentials/trivet.config'), Buffer.from(`\uFEFF${text}`, 'utf16le').swap16());
  t.match(loadConfig({ ...places, credentials: at('credentials') }).config, { cluster: { name: 'edge' } });
  writeFileSync(at('efi/trivet.yaml'), Buffer.alloc(1024 * 1024, '#'));
  t.match(
    problemOf(loadConfig(places)),
    /is far too large for a configuration/,
    'a file that is too large is refused',
  );
});

t.test('loadConfig reports a file whose name Windows has changed', async (t) => {
  const directory = mkdtempSync(path.join(tmpdir(), 'trivet-config-'));
  t.teardown(() => rmSync(directory, { recursive: true }));
  const at = (name: string): string => path.join(directory, name);
  mkdirSync(at('efi'));
  writeFileSync(at('config.yaml'), '{}\n');
  const look = () => loadConfig({ ...onlyImage(at('config.yaml')), bootPartition: at('efi/trivet.yaml') });
  mkdirSync(at('efi/trivet'));
  t.strictSame(warnings(look()), [], 'a folder is not meant as the file');
  for (const name of ['trivet.yaml.txt', 'trivet.yml', 'Trivet.yaml']) {
    writeFileSync(at(`efi/${name}`), 'node: {}\n');
    t.match(warnings(look()), [new RegExp(`cannot be used: found ${name}: rename it to trivet\\.yaml$`)]);
    rmSync(at(`efi/${name}`));
  }
  writeFileSync(at('efi/trivet.yaml'), 'node: { name: a }\n');
  writeFileSync(at('efi/trivet.yml'), '');
  writeFileSync(at('efi/factory-reset.txt'), '');
  const loaded = look();
  t.equal(loaded.config.node.name, 'a');
  t.match(warnings(loaded), [
    /^trivet\.yml in .* is not read, because trivet\.yaml is there, too\.$/,
    /^Found factory-reset\.txt on the boot partition: for a factory reset, rename it to factory-reset\.$/,
  ]);
});

t.test('loadConfig warns about user data without a configuration if isOverlooked is true', async (t) => {
  const { load, platformSays } = makeMachine(t);
  const note = 'has no configuration for Trivet: it begins with "#!/bin/sh", not with …';
  platformSays({ kind: 'nothing', note });
  t.same(warnings(load()), []);
  platformSays({ kind: 'nothing', note, isOverlooked: true });
  t.same(warnings(load()), [`The user data of EC2 ${note}.`]);
});

t.test('loadConfig uses fields that contradict each other, and reports them', async (t) => {
  const over = 'peers: { port: 6443 }\ndatastore:\n  electionMilliseconds: 100\n';
  const loaded = load(t, own, over);
  t.equal(
    loaded.config.peers.port,
    6443,
    'a conflicting port is used, because a machine may have run with it before',
  );
  t.match(warnings(loaded), [
    /trivet\.yaml, line 3: datastore\.electionMilliseconds: must be at least twice/,
  ]);
  t.match(warnings(load(t, own, 'api: { port: 7443 }\n')), [
    /line 1: api\.port: peers and api cannot both listen/,
  ]);
});

t.test('loadConfig never gives a member the secret of another cluster', async (t) => {
  const { at, load, platformSays } = makeMachine(t);
  const image = (cluster: string): void =>
    writeFileSync(at('config.yaml'), `dataDirectory: ${at('data')}\n${cluster}`);
  const secretAfter = (text: string): string | undefined => {
    writeFileSync(at('efi/trivet.yaml'), text);
    return load().config.cluster?.secret;
  };
  const published = 'change-me-before-anything-real';
  image(`cluster: { name: trivet, secret: ${published} }\n`);
  t.equal(
    secretAfter('cluster: { name: edge }\n'),
    published,
    'a machine that is not a member uses the image’s secret, whatever the name of its cluster',
  );
  writeFileSync(at('data/member.json'), '{}');
  for (const text of [
    'cluster: { name: edge, secret: 0123456789abcdef }\n',
    'cluster:\n  name: edge\n  secret: 0123456789abcdef\n',
    'cluster:\n  secret: 0123456789abcdef\nnode: { name: a }\n',
  ]) {
    t.equal(secretAfter(text), '0123456789abcdef');
    const withdrawal = withoutSecrets(text);
    if (withdrawal.kind !== 'taken') throw new Error(withdrawal.kind);
    t.equal(secretAfter(withdrawal.bytes.toString()), undefined, text);
  }
  t.equal(
    secretAfter('cluster: { weight: 3 }\n'),
    published,
    'a member of the image’s own cluster may use the image’s secret',
  );
  platformSays({ kind: 'text', text: 'cluster: { secret: fedcba9876543210 }' });
  t.equal(secretAfter('cluster: { name: edge }\n'), 'fedcba9876543210');
});

t.test('loadConfig adds an addon of the boot partition to the image’s list of names', async (t) => {
  const directory = t.testdir({
    image: `addons: [ingress]\ndataDirectory: ${JSON.stringify(t.testdirName)}`,
    boot: 'addons: { fleet: true }',
  });
  const paths = {
    image: `${directory}/image`,
    bootPartition: `${directory}/boot`,
    collected: null,
    credentials: null,
  };
  t.has(loadConfig(paths).config.addons, { ingress: { enabled: true }, fleet: { enabled: true } });
});
