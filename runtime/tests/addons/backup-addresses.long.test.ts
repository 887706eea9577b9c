/** Debian's restic with the settings of a bucket. MinIO is the proxy, and answers for all hosts. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import t, { type Test } from 'tap';
import { openCache } from '../../../image/base/cache/cache.ts';
import { startMinio, withMinio } from '../../../image/fleet/sites/testing/minio.ts';
import { bucketKey } from '../../../image/fleet/testing/seaweed.ts';
import { provideAddonImages } from '../../../image/local/up/node-programs.ts';
import { repositorySchema } from '../../cluster/backup/repository.ts';
import { BackupLeader, scheduleOf } from '../../components/backup/addon/backup-leader.ts';
import { currentRecord, warningsOf } from '../../components/backup/addon/plan-schedule.ts';
import { listSnapshots, provideRepository } from '../../components/backup/repository/catalog.ts';
import { runRestic } from '../../components/backup/restic/run-restic.ts';
import { type Machine, openSession, type Session } from '../../components/backup/restic/session.ts';
import { addonsSchema } from '../../config/addons/schema.ts';
import { fakeClock } from '../../testing/fake-clock.ts';
import { until } from '../../testing/until.ts';

const options = { ...withMinio, timeout: 300_000 };
t.setTimeout(options.timeout);
const { AWS_ACCESS_KEY_ID: accessKeyId, AWS_SECRET_ACCESS_KEY: secretAccessKey } = bucketKey;
const images = await provideAddonImages(openCache());

async function openProvider(t: Test, region: string, domain: string) {
  const dataDirectory = mkdtempSync(path.join(tmpdir(), 'addresses-'));
  t.teardown(() => rmSync(dataDirectory, { recursive: true }));
  const config = { dataDirectory, admin: { socket: `${dataDirectory}/socket` }, containers: { images } };
  const minio = await startMinio(t, region, domain);
  for (const name of Object.keys(process.env)) if (/_proxy$/i.test(name)) delete process.env[name];
  process.env.HTTP_PROXY = new URL(minio.address.slice('s3:'.length)).origin;
  const open = (address: string) =>
    openSession(
      { config: () => config } as Machine,
      repositorySchema.parse({ address, region, password: 'sesame', accessKeyId, secretAccessKey }),
      AbortSignal.timeout(40_000),
    );
  /** Version 0.4.0 gives restic the address as it is written. */
  const runAsReleased = async (address: string, ...commands: string[][]) => {
    await using session = await open(minio.address);
    const environment = { ...session.environment, RESTIC_REPOSITORY: address };
    for (const words of commands) await runRestic({ ...session, environment }, words);
  };
  return { open, runAsReleased, config, address: minio.address };
}

const backUp = ['backup', import.meta.filename];
const count = async (session: Session) => (await listSnapshots(session)).length;

t.test('backups go to the bucket in the host, also after 0.4.0 has failed there', options, async (t) => {
  const { open, runAsReleased } = await openProvider(t, 'fr-par', 's3.fr-par.scw.cloud');
  // At Scaleway, restic creates the repository there, and then cannot list its keys. MinIO refuses earlier.
  await runAsReleased('s3:http://s3.fr-par.scw.cloud/shops/begun', ['init']);
  for (const folder of ['begun', 'fresh']) {
    await using session = await open(`s3:http://shops.s3.fr-par.scw.cloud/${folder}`);
    await provideRepository(session);
    await runRestic(session, backUp);
    await using byPath = await open(`s3:http://s3.fr-par.scw.cloud/shops/${folder}`);
    t.equal(await count(byPath), 1);
  }
});

for (const [reason, host, domain] of [
  ['the server ignores the host', 'shops.s3.eu-west-1.scw.cloud', ''],
  [
    'restic replaces the host',
    's3-shops.s3.eu-west-1.amazonaws.com',
    's3.dualstack.eu-west-1.amazonaws.com,s3.eu-west-1.amazonaws.com',
  ],
] as const)
  t.test(`backups of 0.4.0 stay reachable if ${reason}`, options, async (t) => {
    const { open, runAsReleased } = await openProvider(t, 'eu-west-1', domain);
    await runAsReleased(`s3:http://${host}/prod`, ['init'], backUp);
    await using session = await open(`s3:http://${host}/prod`);
    t.equal(await count(session), 1);
  });

t.test('a changed key of the bucket is tried before the next backup', options, async (t) => {
  const { config, address } = await openProvider(t, '', '');
  const [clock, stop] = [fakeClock(), new AbortController()];
  const addons = addonsSchema.parse({ backup: { repository: address, schedule: '@every 100h' } });
  const data = {
    record: JSON.stringify({
      ...currentRecord(null, 'c', address, clock.wallNow()),
      triedAt: clock.wallNow(),
    }),
    password: btoa('sesame'),
    AWS_ACCESS_KEY_ID: btoa(accessKeyId),
    AWS_SECRET_ACCESS_KEY: '',
  };
  const site = {
    clock,
    config: () => ({ ...config, addons, updates: { timeZone: 'UTC' } }),
    credentials: () => ({ clusterId: 'c' }),
    members: { isTimeAgreed: () => true },
    serving: { obstacle: null },
    log: { warn: t.error },
    client: {
      find: async () => ({ metadata: {}, data }),
      patch: async (_ref: unknown, { body }: { body: { data: object } }) => Object.assign(data, body.data),
    },
  };
  void new BackupLeader({ ...site, signal: stop.signal } as never).followSchedule();
  t.teardown(() => stop.abort());
  for (const [key, expected] of [
    ['mistyped', /refuses the key/],
    [secretAccessKey, /^$/],
    ['', /lacks the bucket’s key/],
  ] as const) {
    data.AWS_SECRET_ACCESS_KEY = btoa(key);
    await until(`the status shows ${expected}`, async () => {
      await clock.advance(20_000);
      return expected.test(
        warningsOf(JSON.parse(data.record), scheduleOf(site as never), clock.wallNow()).join(),
      );
    });
    t.pass(String(expected));
  }
});
