/** Debian's restic with a repository in a directory, which it reaches through Trivet's REST server. */
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { hostname, tmpdir } from 'node:os';
import path from 'node:path';
import t from 'tap';
import { openCache } from '../../../image/base/cache/cache.ts';
import { provideAddonImages } from '../../../image/local/up/node-programs.ts';
import { openAsOperator } from '../../cluster/backup/operator-copies.ts';
import { repositorySchema } from '../../cluster/backup/repository.ts';
import { provideOperatorKey } from '../../cluster/operator/operator-key.ts';
import { removeStaleLocks } from '../../components/backup/addon/make-backup.ts';
import { provideRepository } from '../../components/backup/repository/catalog.ts';
import { readOperatorCopies, writeOperatorCopies } from '../../components/backup/repository/operator-keys.ts';
import { runRestic } from '../../components/backup/restic/run-restic.ts';
import { type Machine, type MachineConfig, openSession } from '../../components/backup/restic/session.ts';
import { answerLocally } from '../../components/backup/stores/local-stores.ts';

const timeout = 300_000;
t.setTimeout(timeout);
const directory = mkdtempSync(path.join(tmpdir(), 'repository-'));
t.teardown(() => rmSync(directory, { recursive: true }));
const images = await provideAddonImages(openCache());
const config = {
  dataDirectory: directory,
  admin: { socket: `${directory}/socket` },
  containers: { images },
} as MachineConfig;
const machine: Machine = {
  config: () => config,
  filesAt: (_node, root) => (request) => answerLocally(config, root, request),
};
const repository = repositorySchema.parse({ address: `:${directory}`, password: 'sesame' });
const { signal } = new AbortController();

t.test('a lock from a power cut is removed, but not that of a running stranger', { timeout }, async (t) => {
  await using session = await openSession(machine, repository, signal);
  await provideRepository(session);
  const filesAt: Machine['filesAt'] = (_node, root) => (request) =>
    request.action === 'remove'
      ? Promise.reject(new Error('power cut'))
      : answerLocally(config, root, request);
  await using cut = await openSession({ ...machine, filesAt }, repository, signal);
  await t.rejects(runRestic(cut, ['prune']), /power cut/);
  await removeStaleLocks(session, [], Date.now());
  t.equal(readdirSync(`${directory}/trivet-backups/locks`).length, 1);
  await removeStaleLocks(session, [hostname()], Date.now());
  await runRestic(session, ['backup', import.meta.filename]);
  await t.resolves(
    runRestic(session, ['check', '--read-data', `--repo=${directory}/trivet-backups`]),
    'restic reads the directory without Trivet',
  );
});

t.test('a cluster with another key does not touch the repository', { timeout }, async (t) => {
  await using session = await openSession(machine, { ...repository, password: 'other' }, signal);
  await t.rejects(provideRepository(session), /belongs to another cluster/);
});

t.test('only the present operators get the password', { timeout }, async (t) => {
  const keys = ['a', 'b', 'c'].map((name) => provideOperatorKey(path.join(directory, name)));
  for (const present of [keys.slice(0, 2), keys.slice(1)]) {
    await writeOperatorCopies(
      machine,
      repository,
      { operators: present.map((key) => key.publicKey), keyId: '' },
      signal,
    );
    const copies = await readOperatorCopies(machine, repository, signal);
    t.strictSame(
      keys.map((key) => openAsOperator(copies, key.privateKey)),
      keys.map((key) => (present.includes(key) ? 'sesame' : null)),
    );
  }
});
