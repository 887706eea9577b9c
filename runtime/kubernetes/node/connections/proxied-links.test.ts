import t from 'tap';
import { fc } from '../../../testing/fast-check.ts';
import { HtmlLinks, proxiedLink } from './proxied-links.ts';

const prefix = '/api/v1/namespaces/d/pods/web:80/proxy';
const location = { prefix, hosts: ['10.42.0.5:80', 'api.example.com'] };

/** Rewrites a page that arrives in pieces of this size. */
function rewrite(page: string, size = page.length): string {
  const links = new HtmlLinks(location);
  const bytes = Buffer.from(page);
  const pieces: Buffer[] = [];
  for (let at = 0; at < bytes.length; at += size) pieces.push(links.write(bytes.subarray(at, at + size)));
  return Buffer.concat([...pieces, links.flush()]).toString();
}

t.test(
  'proxiedLink rewrites absolute links to the server, but not relative links or links to other hosts',
  async (t) => {
    for (const [link, expected] of [
      ['/', `${prefix}/`],
      ['/a/b?c=/d#e', `${prefix}/a/b?c=/d#e`],
      ['http://10.42.0.5:80/a', `${prefix}/a`],
      ['https://api.example.com', `${prefix}/`],
      ['//api.example.com/a', `${prefix}/a`],
      [`${prefix}/a`, `${prefix}/a`],
      [`https://api.example.com${prefix}?a`, `${prefix}?a`],
      [`${prefix}y`, `${prefix}${prefix}y`],
      ['a/b', 'a/b'],
      ['../a', '../a'],
      ['', ''],
      ['#top', '#top'],
      ['https://other.example.com/a', 'https://other.example.com/a'],
      ['//other.example.com/a', '//other.example.com/a'],
      ['///a', '///a'],
      ['mailto:a@example.com', 'mailto:a@example.com'],
    ] as const)
      t.equal(proxiedLink(link, location), expected, link);
  },
);

t.test('HtmlLinks changes links in attributes, but not in text, comments or scripts', async (t) => {
  for (const [page, expected] of [
    ['<a href="/rewriteme">test</a>', `<a href="${prefix}/rewriteme">test</a>`],
    ["<A title='> href=/x' HREF = '/a'>ü /b</A>", `<A title='> href=/x' HREF = '${prefix}/a'>ü /b</A>`],
    ['<img src=/a.png alt=/b><br/>', `<img src=${prefix}/a.png alt=/b><br/>`],
    ['<!-- <a href="/a"> --><a href="/b">', `<!-- <a href="/a"> --><a href="${prefix}/b">`],
    [
      '<script src="/a">"<a href=\'/b\'>"</script><p data="/c">',
      `<script src="${prefix}/a">"<a href='/b'>"</script><p data="${prefix}/c">`,
    ],
    ['1 < 2 <a href="/unfinished', '1 < 2 <a href="/unfinished'],
    ['<!doctype html><base href="/">', `<!doctype html><base href="${prefix}/">`],
  ] as const) {
    for (const size of [1, 2, 3, 7, page.length + 1])
      t.equal(rewrite(page, size), expected, `${page} ${size}`);
  }
});

t.test('HtmlLinks gives the same result for pieces of any size, and keeps the rest of the page', async () => {
  const part = fc.constantFrom(
    '<',
    '>',
    '"',
    "'",
    '<!--',
    '-->',
    '<a ',
    'href=',
    '/x',
    '<style>',
    '</style>',
    ' é',
  );
  await fc.assert(
    fc.property(fc.array(part, { maxLength: 30 }), fc.integer({ min: 1, max: 9 }), (parts, size) => {
      const page = parts.join('');
      const whole = rewrite(page);
      return whole === rewrite(page, size) && whole.replaceAll(prefix, '') === page;
    }),
  );
});
