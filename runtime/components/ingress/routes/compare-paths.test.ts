import t from 'tap';
import { PathComparer } from './compare-paths.ts';

t.test('isException recognizes the usual patterns of charts', async (t) => {
  const at = (value: string) => ({ scheme: 'http', host: '', path: { kind: 'regexStart', value } }) as const;
  for (const [inner, outer, expected] of [
    ['/api/public(/|$)(.*)', '/api(/|$)(.*)', true],
    ['/(api/public/.*)', '/(api/.*)', true],
    ['/api/v[0-9]+/(login|health)', '/api/v\\d+/.*', true],
    ['/[a-z]{2}/admin/login', '/[^/]+/admin', true],
    ['/v1\\.0/open', '/v1\\.0', true],
    ['/.*\\.css$', '/', true],
    ['/api/public/(?!key)', '/api', true],
    ['/.*\\.css$', '/ops', false],
    ['/(ops/)?public', '/ops', false],
    ['/(ops|api)(.*)', '/(api|ops)', false],
    ['/(ops)$', '/ops$', false],
    ['/ops/(.+)', '/ops', false],
    ['/(?!api)(.*)', '/ops', false],
    ['/(((a{999}){999}){999})', '/ops', false],
  ] as const)
    t.equal(new PathComparer().isException(at(inner), at(outer)), expected, `${inner} in ${outer}`);
});
