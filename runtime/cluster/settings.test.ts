import { existsSync, mkdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { rootCertificates } from 'node:tls';
import t, { type Test } from 'tap';
import type { ValidParams } from '../admin/methods.ts';
import { BackgroundFiles } from '../base/files/background-files.ts';
import { createLog } from '../base/logging/log.ts';
import type { ConfigInForce } from '../config/cluster-settings.ts';
import { configSchema } from '../config/schema.ts';
import { lookAtSettings } from '../config/source-files.ts';
import type { MemberContext } from './member-context.ts';
import { partsFor, serveSettings } from './settings.ts';
import { openSettingsKeeper } from './settings-keeper.ts';

interface Operation {
  readonly value: Uint8Array;
}

/**
 * Simulates a member whose datastore has one value. The member leads unless `role` says otherwise. The first
 * `lost` changes fail, because somebody else changes the value first.
 */
function makeLeader(text: string | null, lost = 0, role = 'leader', part = 'settings') {
  let [stored, revision, writes] = [text, text === null ? 0 : 7, 0];
  const heard: string[] = [];
  const view = {
    get: (key: Uint8Array) =>
      stored === null || !Buffer.from(key).toString().endsWith(part)
        ? null
        : { value: Buffer.from(stored), modifyRevision: revision },
  };
  const context = {
    replica: { machine: { view }, status: () => ({ role }) },
    log: createLog(() => {}),
    settings: { hear: (settings: string, of: string) => of === part && heard.push(settings) },
    store: {
      transact: async ({ compare, success }: { compare: { is: number }[]; success: Operation[] }) => {
        writes += 1;
        if (writes <= lost) revision += 1;
        if (compare[0]!.is !== revision || writes <= lost) return { succeeded: false };
        stored = Buffer.from(success[0]!.value).toString('utf8');
        revision += 1;
        return { succeeded: true };
      },
    },
  } as unknown as MemberContext;
  const serve = (params: ValidParams<'settings'>) => serveSettings(context, params);
  return { view: context.replica.machine.view, serve, heard, stored: () => stored, writes: () => writes };
}

t.test('serveSettings tries again after a conflict, and keeps settings of newer versions', async (t) => {
  const { serve, stored, heard } = makeLeader('{"of.a.newer.version":true,"roles.voters":3}', 2);
  const { settings } = await serve({ action: 'set', key: 'roles.voters', value: 5 });
  t.same(settings, [
    { key: 'of.a.newer.version', value: true, takes: null },
    { key: 'roles.voters', value: 5, takes: 'now' },
  ]);
  t.equal(stored(), '{"of.a.newer.version":true,"roles.voters":5}');
  t.same(heard, [stored()], 'the leader applies the changed settings at once');
  await serve({ action: 'unset', key: 'of.a.newer.version' });
  t.equal(stored(), '{"roles.voters":5}');
});

t.test('serveSettings writes no invalid change, and gives up after several conflicts', async (t) => {
  const leader = makeLeader(null);
  const refused: readonly (readonly [ValidParams<'settings'>, RegExp])[] = [
    [{ action: 'set', key: 'roles.voters', value: 4 }, /roles\.voters: must be odd.*Nothing was changed/],
    [{ action: 'set', key: 'roles.voters', value: null }, /roles\.voters: /],
    [
      { action: 'set', key: 'cluster.secret', value: 'a secret, long enough' },
      /has no setting "cluster\.secret"/,
    ],
    [{ action: 'unset', key: 'roles.voters' }, /roles\.voters is not set in the cluster/],
    [
      { action: 'set', key: 'cluster.enrolment.serials', value: Array(600).fill('x'.repeat(40)) },
      /too long: all settings together/,
    ],
  ];
  for (const [params, message] of refused) await t.rejects(leader.serve(params), message);
  t.same([leader.writes(), leader.stored()], [0, null]);
  await t.rejects(
    makeLeader(null, 99).serve({ action: 'set', key: 'roles.voters', value: 5 }),
    /nothing was done/,
  );
});

t.test('serveSettings refuses every action on a follower, because its state can be old', async (t) => {
  const { serve, heard } = makeLeader('{"roles.voters":3}', 0, 'follower');
  await t.rejects(serve({ action: 'list' }), { code: 'notLeader' });
  t.same(heard, []);
});

function keep(t: Test, directory = t.testdir({})) {
  const base = configSchema.parse({
    dataDirectory: directory,
    roles: { voters: 3, standbys: 0 },
    cluster: { name: 'edge', secret: '0123456789abcdef' },
  });
  const config: ConfigInForce = { ...base, base };
  const evictAfterSeconds: number[] = [];
  return {
    evictAfterSeconds,
    keeper: openSettingsKeeper(
      config,
      new BackgroundFiles(),
      createLog(() => {}),
      (now) => evictAfterSeconds.push(now.cluster.evictAfterSeconds),
    ),
    file: path.join(directory, 'settings.json'),
  };
}

t.test('openSettingsKeeper applies valid settings, saves their text, and ignores other text', async (t) => {
  const { keeper, file } = keep(t);
  keeper.hear('{}');
  t.notOk(existsSync(file), 'no file is written while nothing is set');
  const text = '{"of.a.newer.version":1,"roles.standbys":1,"roles.voters":8}';
  keeper.hear(text);
  t.same(keeper.now.roles, { voters: 3, standbys: 1 });
  t.notOk(existsSync(file), 'the thread does not wait for the disk');
  await keeper.saved;
  t.equal(readFileSync(file, 'utf8'), text);
  for (const nonsense of ['', '[]', '{', 'null']) keeper.hear(nonsense);
  t.same(keeper.now.roles, { voters: 3, standbys: 1 });
  keeper.hear('{}');
  t.same(keeper.now.roles, { voters: 3, standbys: 0 });
  await keeper.saved;
  t.equal(readFileSync(file, 'utf8'), '{}');
});

t.test('openSettingsKeeper calls onChange after each change', async (t) => {
  const { keeper, evictAfterSeconds } = keep(t);
  for (const text of ['{"cluster.evictAfterSeconds":60}', '{"cluster.evictAfterSeconds":60}', '[]', '{}'])
    keeper.hear(text);
  t.same(evictAfterSeconds, [60, 30]);
  await keeper.saved;
});

t.test('openSettingsKeeper applies settings even if it cannot save them', async (t) => {
  const directory = t.testdir({});
  const { keeper, file } = keep(t, directory);
  mkdirSync(`${file}.new`);
  keeper.hear('{"roles.standbys":1}');
  await keeper.saved;
  t.equal(keeper.now.roles.standbys, 1);
});

t.test('registries have their own key and file, and are sent only to members that lack them', async (t) => {
  const value = [{ host: 'registry.example.net', ca: rootCertificates.slice(0, 20).join('\n') }];
  const { serve, view } = makeLeader(null, 0, 'leader', 'registries');
  const { settings } = await serve({ action: 'set', key: 'registries', value });
  t.same(settings, [{ key: 'registries', value, takes: 'now' }]);
  const { keeper, file } = keep(t);
  keeper.hear(partsFor(view, { registries: keeper.digestOf('registries') }).registries ?? '', 'registries');
  await keeper.saved;
  keeper.hear('{"roles.standbys":1}');
  await keeper.saved;
  t.same(keeper.now.registries, value);
  t.equal(partsFor(view, { registries: keeper.digestOf('registries') }).registries, undefined);
  t.same(partsFor(view, {}), {}, 'an earlier version gets none');
  t.equal(readFileSync(file, 'utf8'), '{"roles.standbys":1}');
  t.same(lookAtSettings(path.dirname(file)), { 'roles.standbys': 1, registries: value });
});

t.test(
  'openSettingsKeeper uses the defaults of the edition, also after a start without a leader',
  async (t) => {
    const directory = t.testdir({});
    const { keeper } = keep(t, directory);
    t.same([keeper.now.localCopy, keeper.now.blockedForPods], ['voters', []]);
    keeper.hearEdition(1);
    await keeper.saved;
    const { keeper: again, evictAfterSeconds: changes } = keep(t, directory);
    t.same([again.now.localCopy, again.now.blockedForPods], ['all', ['metadata', 'peers']]);
    t.equal(changes.length, 1, 'the main thread is told at once');
    again.hear('{"cluster.blockedForPods":[],"cluster.localCopy":"off"}');
    t.same([again.now.localCopy, again.now.blockedForPods], ['off', []]);
    await again.saved;
  },
);
