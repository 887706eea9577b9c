import { readFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { checkout } from '../../../base/checkout.ts';
import { parseDefines } from './sqlite-objects.ts';

t.test(
  'parseDefines reads the settings with which better-sqlite3 compiles SQLite, and refuses a file without these settings',
  async (t) => {
    const text = readFileSync(path.join(checkout, 'node_modules/better-sqlite3/deps/defines.gypi'), 'utf8');
    const defines = parseDefines(text);
    t.ok(defines.includes('SQLITE_DEFAULT_CACHE_SIZE=-16000'));
    const left = [...text.matchAll(/^ +'([A-Z]\S*)',$/gm)]
      .map(([, define = '']) => define)
      .filter((define) => !defines.includes(define));
    const extensions = ['FTS3', 'FTS3_PARENTHESIS', 'FTS4', 'FTS5', 'GEOPOLY', 'RTREE'];
    t.same(
      left,
      extensions.map((name) => `SQLITE_ENABLE_${name}`),
      'parseDefines leaves out only unused extensions',
    );
    t.throws(() => parseDefines("{ 'sources': [] }"), {
      code: 'damaged-input',
      message: /Look at parseDefines/,
    });
  },
);
