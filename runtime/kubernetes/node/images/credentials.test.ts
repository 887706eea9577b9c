import t from 'tap';
import type { Secret } from '../../api/schemas/generated/types/api-core-v1.ts';
import { chooseUnused, type KnownImage } from './choose-unused.ts';
import { credentialsIn } from './credentials.ts';

function secretWith(auths: object): Secret {
  const text = Buffer.from(JSON.stringify({ auths })).toString('base64');
  return {
    metadata: { name: 's' },
    type: 'kubernetes.io/dockerconfigjson',
    data: { '.dockerconfigjson': text },
  };
}

t.test('credentialsIn finds the credentials for the registry and the path of an image', async (t) => {
  const paths = [
    'https://index.docker.io/v1/',
    'registry.example.com',
    'registry.example.com/team',
    '*.example.org',
    'localhost:5000',
  ];
  const secret = secretWith(Object.fromEntries(paths.map((place) => [place, { username: place }])));
  for (const [image, expected] of [
    ['busybox', ['https://index.docker.io/v1/']],
    ['docker.io/library/busybox:1', ['https://index.docker.io/v1/']],
    ['registry.example.com/team/app@sha256:12', ['registry.example.com/team', 'registry.example.com']],
    ['registry.example.com/teams/app', ['registry.example.com']],
    ['a.example.org/app', ['*.example.org']],
    ['a.b.example.org/app', []],
    ['localhost:5000/app:2', ['localhost:5000']],
    ['localhost:5001/app:2', []],
  ] as const)
    t.same(
      credentialsIn(secret, image).map(({ username }) => username),
      expected,
      image,
    );
});

t.test('credentialsIn reads both formats, and says how to correct an invalid secret', async (t) => {
  const auth = Buffer.from('me:a:b').toString('base64');
  const old = Buffer.from(JSON.stringify({ 'r.test': { auth } })).toString('base64');
  t.match(credentialsIn({ type: 'kubernetes.io/dockercfg', data: { '.dockercfg': old } }, 'r.test/a'), [
    { username: 'me', password: 'a:b' },
  ]);
  const wrong = { metadata: { name: 'w' }, data: { '.dockerconfigjson': 'eHg=' } };
  t.throws(
    () => credentialsIn(wrong, 'r.test/a'),
    /secret "w" has no registry credentials .*: create it with/,
  );
});

t.test('chooseUnused returns the least recently used images', async (t) => {
  const image = (id: string, lastUsedMilliseconds: number, more: Partial<KnownImage> = {}): KnownImage => ({
    id,
    bytes: 10,
    isPinned: false,
    isUsed: false,
    lastUsedMilliseconds,
    ...more,
  });
  const images = [
    image('new', 990_000),
    image('b', 20),
    image('c', 30),
    image('a', 10),
    image('pinned', 0, { isPinned: true }),
    image('used', 0, { isUsed: true }),
  ];
  const ids = (excess: number) => chooseUnused(images, excess, 1_000_000).map(({ id }) => id);
  t.same(ids(0), []);
  t.same(ids(11), ['a', 'b']);
  t.same(ids(1000), ['a', 'b', 'c']);
});
