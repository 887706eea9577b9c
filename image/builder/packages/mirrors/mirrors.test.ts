import { readFileSync } from 'node:fs';
import path from 'node:path';
import { readKeys } from 'openpgp';
import t from 'tap';
import { mockHost, serve, startMirror } from '../testing/mock-mirror.ts';
import { parseHostOptions, routeOf } from './host-options.ts';

t.setTimeout(180_000);
const inRelease = '/debian/dists/trixie/InRelease';

t.test('Mirrors finds both archives in the files of each kind of host', async (t) => {
  const { url, publish } = await startMirror(t);
  await publish('vendor', 'trixie', { signer: 'vendor' });
  await publish('disabled', 'trixie');
  const paragraph = (uri: string, suites: string) =>
    `Types: deb deb-src\n# note\nURIs: ${uri}\nSuites:\n ${suites}\nComponents: main\n\n`;
  const debian =
    paragraph(`${url}/debian/`, 'bookworm bookworm-updates') +
    paragraph(`${url}/security`, 'bookworm-security');
  const hosts = {
    'Debian without lists': {
      'etc/apt/sources.list.d/debian.sources': `Enabled: no\n${paragraph(`${url}/disabled`, 'trixie')}${debian}`,
    },
    'Debian with vendors first': {
      'etc/apt/sources.list': `# deb ${url}/disabled trixie main\ndeb ${url}/absent stable main\ndeb [arch=amd64] ${url}/vendor trixie main`,
      'etc/apt/sources.list.d/debian.sources': debian,
    },
    "Debian's cloud image": {
      'etc/apt/sources.list': `deb mirror+file:///etc/apt/mirrors/a.list trixie main\ndeb ${url}/security trixie-security main # note`,
      'etc/apt/mirrors/a.list': `${url}/debian\tpriority:1\n`,
    },
    Ubuntu: {
      'etc/apt/sources.list': `deb ${url}/disabled noble main`,
      'usr/share/python-apt/templates/Debian.info': `Suite: {series}\nBaseURI: ${url}/debian/\n\nSuite: {series}-security\nBaseURI: ${url}/security/\n`,
    },
  };
  for (const [name, files] of Object.entries(hosts)) {
    const mirrors = mockHost(t, files).mirrors();
    t.same(
      [(await mirrors.find('debian')).url, (await mirrors.findSecurity())?.url],
      [`${url}/debian`, `${url}/security`],
      name,
    );
  }
  await publish('debian-security', 'trixie-security');
  const fedora = mockHost(t, { 'usr/sbin/debootstrap': `DEF_MIRROR="${url}/debian"\n` }).mirrors();
  t.equal((await fedora.findSecurity())?.url, `${url}/debian-security`, 'debootstrap');
});

t.test('Mirrors says why no mirror can be used, and how to name one', async (t) => {
  const { url, publish } = await startMirror(t);
  await t.rejects(mockHost(t).mirrors().find('debian'), {
    exitCode: 1,
    message: /names no mirror.*TRIVET_MIRROR.*--mirror/s,
  });
  await publish('vendor', 'trixie', { signer: 'vendor' });
  const vendor = mockHost(t, {
    'etc/apt/sources.list.d/a.list': `deb [signed-by=/a.gpg] ${url}/vendor stable main`,
  });
  await t.rejects(
    vendor.mirrors().find('debian'),
    /a\.list\): its InRelease file has no valid signature by Debian.*--mirror/s,
  );
  const debian = mockHost(t, { 'etc/apt/sources.list': `deb ${url}/debian trixie main` });
  await t.rejects(
    debian.mirrors({ TRIVET_MIRROR: `${url}/typo` }).find('debian'),
    /typo .*404/,
    'a named mirror is never replaced',
  );
  t.throws(() => debian.mirrors({ TRIVET_MIRROR: 'mirror/debian' }), {
    exitCode: 2,
    message: /TRIVET_MIRROR: expected an address/,
  });
});

t.test('Mirrors recognises a captive portal, and does not ask for another mirror', async (t) => {
  const url = await serve(t, ({ url = '' }, response) => {
    response
      .writeHead(Number(url.split('/')[1]), { location: '/200/login' })
      .end('\n<!DOCTYPE html><p>Welcome');
  });
  for (const status of [200, 302, 511]) {
    const host = mockHost(t, { 'etc/apt/sources.list': `deb ${url}/${status} trixie main` });
    const mirrors = host.mirrors({}, () => Promise.reject(new Error('asked')));
    await t.rejects(mirrors.find('debian'), /open a browser and log in/, `status ${status}`);
  }
});

t.test('Mirrors refuses a changed, unsigned or misplaced InRelease file', async (t) => {
  const { files, variables } = await startMirror(t);
  const signed = String(files.get(inRelease));
  for (const [text, message] of [
    [signed.replace('31 Jan', '30 Jan'), /no valid signature/],
    ['Codename: trixie\n', /no valid signature/],
    [files.get('/debian/dists/trixie-updates/InRelease')!, /suite trixie-updates in place of trixie/],
  ] as const) {
    files.set(inRelease, text);
    await t.rejects(mockHost(t).mirrors(variables).find('debian'), message);
  }
  files.set(inRelease, `${signed}\n ${'0'.repeat(64)} 1 appended\n`);
  t.notOk(
    (await mockHost(t).mirrors(variables).find('debian')).release.files.has('appended'),
    'text after the signature is not read',
  );
});

t.test('Mirrors asks once, and remembers only an answer that works', async (t) => {
  const { url } = await startMirror(t);
  const host = mockHost(t);
  await t.rejects(host.mirrors({}, async () => `${url}/typo`).find('debian'), /from your answer/);
  const answers = [`${url}/debian/`, `${url}/security`];
  await host.mirrors({}, async () => answers.shift()!).findSecurity();
  t.has(await host.mirrors().findSecurity(), {
    url: `${url}/security`,
    origin: path.join(host.root, 'trivet/security-mirror'),
  });
});

t.test(
  'findSecurity gives up only on request, or if the sources of a Debian host lack the archive',
  async (t) => {
    const { url } = await startMirror(t);
    const named = { TRIVET_MIRROR: `${url}/debian` };
    await t.rejects(
      mockHost(t).mirrors(named).findSecurity(),
      /security updates can be used.*--security-mirror none/s,
    );
    t.equal(
      await mockHost(t)
        .mirrors({ ...named, TRIVET_SECURITY_MIRROR: 'none' })
        .findSecurity(),
      null,
    );
    const find = (more: string) =>
      mockHost(t, { 'etc/apt/sources.list': `deb ${url}/debian trixie main\n${more}` })
        .mirrors()
        .findSecurity();
    t.equal(await find(''), null);
    await t.rejects(find(`deb ${url}/broken trixie-security main`), /broken/);
  },
);

t.test("Mirrors uses a login without printing it, apt's proxy, and a folder", async (t) => {
  const { files } = await startMirror(t);
  const text = String(files.get(inRelease));
  const guarded = await serve(t, ({ headers }, response) =>
    response.writeHead(headers.authorization === `Basic ${btoa('ann:p@ss')}` ? 200 : 401).end(text),
  );
  const logIn = (login: string) =>
    mockHost(t)
      .mirrors({ TRIVET_MIRROR: guarded.replace('//', `//${login}@`) })
      .find('debian');
  await t.resolves(logIn('ann:p%40ss'));
  await t.rejects(logIn('ann:hunter2'), { message: /^(?!.*hunter2).*401/s });

  const asked: unknown[] = [];
  const proxy = await serve(t, (request, response) => {
    asked.push(request.url);
    response.end(text);
  });
  const setting = `Acquire::http::Proxy "${proxy}";\n`;
  const behind = 'http://mirror.invalid';
  await mockHost(t, {}, setting)
    .mirrors({ TRIVET_MIRROR: `${behind}/debian` })
    .find('debian');
  t.strictSame(asked, [`${behind}${inRelease}`]);
  const exception = parseHostOptions(`${setting}Acquire::http::Proxy::mirror.invalid "DIRECT";`);
  t.has(await routeOf(exception, new URL(behind)), { environment: { NO_PROXY: '*' } });

  const host = mockHost(t, { [inRelease]: text });
  await t.resolves(host.mirrors({ TRIVET_MIRROR: `file:${host.root}/debian` }).find('debian'));
});

t.test('archive-keys.asc has exactly the three keys of Debian 13', async (t) => {
  const keys = await readKeys({
    armoredKeys: readFileSync(path.join(import.meta.dirname, 'archive-keys.asc'), 'utf8'),
  });
  t.strictSame(
    keys.map((key) => key.getFingerprint().toUpperCase()),
    [
      '04B54C3CDCA79751B16BC6B5225629DF75B188BD',
      '5E04A1E3223A19A20706E20F9904613D4CCE68C6',
      '41587F7DB8C774BCCF131416762F67A0B2C39DE4',
    ],
  );
});
