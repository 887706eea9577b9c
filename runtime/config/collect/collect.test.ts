import { existsSync, mkdirSync, readFileSync, statSync } from 'node:fs';
import path from 'node:path';
import { gzipSync } from 'node:zlib';
import t, { type Test } from 'tap';
import { empty } from '../../testing/empty.ts';
import type { Dmi } from './cloud.ts';
import { type CloudName, cloudNames, clouds } from './clouds.ts';
import { collectConfig, writeCollected } from './collect.ts';
import { decodeCollected } from './collected.ts';
import { type Fault, type MetadataServerOptions, startMetadataServer } from './testing/metadata-server.ts';
import type { Instance } from './testing/simulated-cloud.ts';
import { commonMachine, simulatedClouds, writeDmi } from './testing/simulated-clouds.ts';

t.setTimeout(120_000);
const configuration = '#trivet\ncluster: { name: edge, secret: 0123456789abcdef }\n';
/** The clouds whose metadata service this test process can query. Some services answer only root. */
const reachable = cloudNames.filter(
  (name) => simulatedClouds[name].needsRoot !== true || process.getuid?.() === 0,
);

interface Scenario {
  readonly cloud: CloudName;
  readonly instance?: Instance;
  readonly server?: MetadataServerOptions;
  /** The firmware's fields. Default: those of the simulated cloud. */
  readonly firmware?: Dmi;
  readonly limitMilliseconds?: number;
}

async function collectFrom(
  t: Test,
  { cloud, instance, server: options, firmware, limitMilliseconds }: Scenario,
) {
  const server = await startMetadataServer(
    cloud,
    instance ?? { userData: Buffer.from(configuration) },
    options,
  );
  t.teardown(() => server.close());
  const directory = t.testdir({});
  writeDmi(directory, firmware ?? simulatedClouds[cloud].firmware[0]);
  const places = {
    dmi: directory,
    labels: path.join(directory, 'none'),
    mountPoint: path.join(directory, 'mount'),
    metadataBase: server.base,
  };
  const collected = await collectConfig(places, limitMilliseconds ?? 2_000);
  return { collected, requests: server.requests };
}

for (const cloud of reachable) {
  t.test(`collectConfig takes the user data of ${cloud}`, async (t) => {
    const plain = await collectFrom(t, { cloud });
    t.same(plain.collected.sight, { kind: 'text', text: configuration });
    const bytes = gzipSync(configuration);
    const userData = simulatedClouds[cloud].takesOnlyText ? Buffer.from(bytes.toString('base64')) : bytes;
    const packed = await collectFrom(t, { cloud, instance: { userData } });
    t.same(packed.collected.sight, { kind: 'text', text: configuration });
  });

  t.test(`collectConfig says when ${cloud} has nothing for Trivet`, async (t) => {
    const none = await collectFrom(t, { cloud, instance: { userData: null } });
    t.match(none.collected.sight, { kind: 'nothing', note: /no configuration for Trivet: it is empty/ });
    const script = await collectFrom(t, {
      cloud,
      instance: { userData: Buffer.from('#!/bin/sh\necho hello\n') },
    });
    t.match(script.collected.sight, { kind: 'nothing', note: /begins with "#!\/bin\/sh"/ });
  });
}

const tagged = { 'trivet-peers': '192.0.2.1, node.example:7000', 'trivet-cluster': 'edge', other: 'x' };

for (const cloud of reachable) {
  const { hidesTags, zone } = simulatedClouds[cloud];
  t.test(
    `collectConfig reads the zone${hidesTags ? '' : ' and the tags'} of an instance of ${cloud}`,
    async (t) => {
      const { collected } = await collectFrom(t, { cloud, instance: { userData: null, tags: tagged } });
      t.match(collected.tags, {
        peers: hidesTags ? empty : [/^192\.0\.2\.1$/, 'node.example:7000'],
        cluster: hidesTags ? null : 'edge',
        zone,
        problems: empty,
        place: /^tags of [A-Z][A-Za-z0-9 ]+ \(/,
      });
      const none = await collectFrom(t, {
        cloud,
        instance: { userData: Buffer.from(configuration), zone: null },
      });
      t.match(none.collected, {
        sight: { kind: 'text' },
        tags: { peers: empty, cluster: null, zone: null, problems: empty },
      });
    },
  );
}

t.test('collectConfig keeps a configuration if the tags or the zone cannot be read', async (t) => {
  for (const [cloud, path] of [
    ['ec2', '/latest/meta-data/tags'],
    ['gce', '/computeMetadata/v1/instance/zone'],
  ] as const) {
    for (const fault of [403, 500, 'cut', 'endless'] as const) {
      const { collected } = await collectFrom(t, { cloud, server: { faults: [{ path, fault }] } });
      t.match(collected, { sight: { kind: 'text', text: configuration }, tags: null }, `${cloud} ${fault}`);
    }
  }
});

t.test('collectConfig names the instance', async (t) => {
  for (const cloud of reachable) {
    const { collected } = await collectFrom(t, { cloud });
    t.equal(collected.place, `user data of ${clouds[cloud].title} (${simulatedClouds[cloud].shownInstance})`);
  }
});

t.test('on EC2, collectConfig first gets a token, and reports a missing or refused one', async (t) => {
  const { requests } = await collectFrom(t, { cloud: 'ec2' });
  t.equal(requests[0], 'PUT /latest/api/token');
  const off = await collectFrom(t, {
    cloud: 'ec2',
    server: { faults: [{ path: '/latest/api/token', fault: 403 }] },
  });
  t.same(
    off.requests,
    ['PUT /latest/api/token'],
    'collectConfig does not fall back to version 1 of the service',
  );
  t.match(off.collected.sight, {
    problem:
      'EC2 metadata: 403 (is the metadata service switched off for this instance?) for /latest/api/token',
  });
  const old = await collectFrom(t, {
    cloud: 'ec2',
    server: { faults: [{ path: '/latest/user-data', fault: 401 }] },
  });
  t.match(old.collected.sight, {
    problem: 'EC2 metadata: 401 (the token is not accepted) for /latest/user-data',
  });
});

t.test('collectConfig prefers the GCE attribute that only Trivet reads', async (t) => {
  const userData = Buffer.from('#!/bin/sh\n');
  const unmarked = 'cluster: { name: own, secret: 0123456789abcdef }\n';
  const { collected } = await collectFrom(t, {
    cloud: 'gce',
    instance: { userData, trivetConfig: unmarked },
  });
  t.same(collected.sight, { kind: 'text', text: unmarked });
});

t.test('on GCE, collectConfig refuses answers without the header that identifies the service', async (t) => {
  const { collected } = await collectFrom(t, {
    cloud: 'openstack',
    firmware: simulatedClouds.gce.firmware[0],
  });
  t.match(collected.sight, { kind: 'unreadable', problem: /without the header metadata-flavor: Google/ });
});

t.test('collectConfig sends no request if the firmware names no cloud', async (t) => {
  const { collected, requests } = await collectFrom(t, {
    cloud: 'ec2',
    firmware: commonMachine,
  });
  t.equal(collected.sight.kind, 'away');
  t.same(requests, []);
});

t.test('collectConfig waits until the cloud knows the machine, or until the time limit', async (t) => {
  for (const [cloud, path, fault] of [
    ['azure', '/metadata/instance', 404],
    ['azure', '/metadata/instance', 410],
    ['oracle', '/opc/v2/instance/', 404],
    ['vultr', '/v1.json', 404],
  ] as const) {
    const { collected, requests } = await collectFrom(t, {
      cloud,
      server: { faults: [{ path, fault, times: 2 }] },
    });
    t.equal(collected.sight.kind, 'text', `${cloud} ${fault}`);
    t.equal(requests.length, 3);
  }
  const { collected } = await collectFrom(t, {
    cloud: 'azure',
    server: { faults: [{ path: '/', fault: 404 }] },
    limitMilliseconds: 600,
  });
  t.match(collected.sight, { kind: 'unreadable', problem: /Azure metadata: 404 \(not yet\)/ });
});

t.test('collectConfig tries again after temporary faults', async (t) => {
  const passing: readonly Fault[] = [503, 429, 500, 'cut', 'garbage'];
  for (const fault of passing) {
    const faults = [{ path: '/openstack/latest/user_data', fault, times: 2 }];
    const { collected, requests } = await collectFrom(t, { cloud: 'openstack', server: { faults } });
    t.equal(collected.sight.kind, 'text', String(fault));
    t.equal(requests.filter((request) => request.includes('user_data')).length, 3);
  }
});

t.test('collectConfig ends in time and names the fault', async (t) => {
  const cases: readonly (readonly [Fault, RegExp])[] = [
    ['hang', /OpenStack metadata: no complete answer in time for \/openstack\/latest\/meta_data\.json/],
    ['drip', /no complete answer in time/],
    [503, /503 \(a fault of the server\)/],
  ];
  for (const [fault, problem] of cases) {
    const faults = [{ path: '/', fault }];
    const { collected } = await collectFrom(t, {
      cloud: 'openstack',
      server: { faults },
      limitMilliseconds: 900,
    });
    t.match(collected.sight, { kind: 'unreadable', problem });
  }
});

t.test('collectConfig does not try again after permanent faults', async (t) => {
  const cases: readonly (readonly [Fault, RegExp])[] = [
    [302, /302 \(a redirect, which is not followed\)/],
    [405, /405 for/],
    ['endless', /more than 256 KiB/],
  ];
  for (const cloud of cloudNames) {
    for (const [fault, problem] of cases) {
      // Another test covers GCE: these answers lack the header that identifies its service.
      if (cloud === 'gce') continue;
      const { collected, requests } = await collectFrom(t, {
        cloud,
        server: { faults: [{ path: '/', fault }] },
      });
      t.match(collected.sight, { kind: 'unreadable', problem }, `${cloud} ${fault}`);
      t.equal(requests.length, 1);
    }
  }
});

t.test('collectConfig limits the size of headers', async (t) => {
  const { collected } = await collectFrom(t, {
    cloud: 'openstack',
    server: { faults: [{ path: '/', fault: 'headers' }] },
    limitMilliseconds: 600,
  });
  t.match(collected.sight, { kind: 'unreadable', problem: /no answer \(HPE_HEADER_OVERFLOW\)/ });
});

t.test('collectConfig reports a disk that cannot be mounted', async (t) => {
  const directory = t.testdir({ 'by-label': { CIDATA: 'no disk' } });
  const places = {
    dmi: directory,
    labels: path.join(directory, 'by-label'),
    mountPoint: path.join(directory, 'm'),
  };
  const { place, sight } = await collectConfig({ ...places, metadataBase: 'http://127.0.0.1:9' }, 300);
  t.equal(place, 'user data of NoCloud');
  t.match(sight, { kind: 'unreadable', problem: /by-label\/CIDATA cannot be mounted: / });
});

t.test('writeCollected writes a file that only its owner can read', async (t) => {
  const file = path.join(t.testdir({}), 'config/platform.json');
  mkdirSync(path.dirname(file));
  const tags = { place: 'tags of EC2', peers: ['192.0.2.1'], cluster: 'edge', zone: 'a', problems: [] };
  const collected = { place: 'user data of EC2', sight: { kind: 'text', text: 'ü' }, tags } as const;
  writeCollected(file, collected);
  t.same(decodeCollected(readFileSync(file, 'utf8')), collected);
  t.equal(statSync(file).mode & 0o777, 0o600);
  t.notOk(existsSync(`${file}.new`));
});
