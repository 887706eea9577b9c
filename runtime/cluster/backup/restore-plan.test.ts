import t from 'tap';
import type { SavedVolume } from './manifest.ts';
import { planCopies, planRunningImages, planRunningReleases, planSiteReleases } from './restore-plan.ts';
import type { SavedRelease } from './saved-release.ts';

const image = (origin: string): SavedRelease => ({
  list: 'image',
  origin,
  version: origin.split(' ')[1]!,
  id: origin,
  earlier: [],
  history: 'one',
  namespaces: ['shop'],
});
const commit = (id: string, more: Partial<SavedRelease> = {}): SavedRelease => ({
  ...image(`git ${id}`),
  list: 'git',
  version: null,
  id,
  ...more,
});
const needsConsent = (saved: SavedRelease, running: SavedRelease, namespace = 'shop'): boolean =>
  planRunningReleases([saved], [running], { from: namespace, to: namespace }).some(({ needs }) => needs);

t.test('data needs consent unless the running release is the same or known to be newer', async (t) => {
  const saved = image('shop 1.9');
  t.notOk(needsConsent(saved, saved));
  t.notOk(needsConsent(saved, image('shop 1.10')));
  t.ok(needsConsent(saved, image('shop 1.8')));
  t.ok(needsConsent(saved, image('bar 2')));
  t.ok(needsConsent(saved, { ...saved, id: 'rebuilt' }));
  t.notOk(needsConsent(saved, image('shop 1.8'), 'tools'), 'the release has nothing in that namespace');
});

t.test('the history of a site orders the releases of a source', async (t) => {
  const saved = commit('b', { earlier: ['a'] });
  t.ok(needsConsent(saved, commit('a')), 'the site has gone back');
  t.notOk(needsConsent(saved, commit('f', { earlier: ['e'] })), 'the site has gone on');
  t.ok(needsConsent(saved, commit('f', { history: 'two' })), 'another site');
  t.notOk(needsConsent(saved, commit('c', { history: 'two', earlier: ['b'] })));
});

t.test('a backup of 0.4.0 needs no consent, and its plan says that it names no release', async (t) => {
  t.strictSame(
    planRunningReleases(undefined, [image('shop 1')], { from: 'shop', to: 'shop' }),
    planSiteReleases(undefined, null),
  );
  t.match(planSiteReleases(undefined, null), [{ text: /names none/, needs: undefined }]);
});

t.test('the plan of a site says which release will run', async (t) => {
  const textOn = (origin: string) => planSiteReleases([image('shop 2')], image(origin))[0]?.text;
  t.match(textOn('shop 1'), /the older shop 1. The application stays at shop 2.*rollback image --force/);
  t.match(planSiteReleases(undefined, image('shop 1'))[1], { text: /has shop 1, and applies it unless/ });
  t.match(textOn('shop 2'), /has the same/);
  t.match(textOn('shop 3'), /the newer shop 3, which replaces it/);
});

t.test('a copy of running pods needs consent, unless it is known to have had no command', async (t) => {
  const needs = (volume: Partial<SavedVolume>, isChosen = false) =>
    planCopies([{ namespace: 'a', name: 'b', bytes: 0, ...volume } as SavedVolume], isChosen)[0]?.needs;
  t.equal(needs({ consistency: 'frozen', hasCommand: false }), undefined);
  t.equal(needs({ consistency: 'live', hasCommand: false }), undefined);
  t.equal(needs({ consistency: 'live', hasCommand: true }, true), '--allow-live-copy');
  t.equal(needs({ consistency: 'live' }), '--allow-live-copy', 'version 0.4.0 has not recorded it');
  t.equal(needs({ consistency: 'torn' }), '--allow-live-copy');
  t.equal(needs({ consistency: 'torn' }, true), undefined);
});

t.test('a program from kubectl or Helm gets restored files only if it is not older', async (t) => {
  const needsConsent = (saved: string, running: string, digest: string | null = 'b') =>
    planRunningImages([{ image: saved, digest: 'a' }], [{ image: running, digest }]).length > 0;
  t.notOk(needsConsent('postgres:17.2', 'mirror.test:5000/postgres:17.10-alpine'));
  t.notOk(needsConsent('till:latest', 'till:stable', 'a'));
  t.notOk(needsConsent('till:latest', 'till:latest', null));
  t.ok(needsConsent('postgres:17.2', 'postgres:16.9'));
  t.ok(needsConsent('till:latest', 'till:latest'));
  t.ok(needsConsent('till:3fa9c1', 'till:9be004'));
  t.ok(needsConsent('mariadb:11', 'mysql:12'));
  t.strictSame(planRunningImages([], [{ image: 'till:1', digest: null }]), []);
});
