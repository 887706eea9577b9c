import path from 'node:path';
import t from 'tap';
import type { LogsAnswer } from '../../../admin/protocol.ts';
import type { Config } from '../../../config/schema.ts';
import { openAuditFile } from '../../../kubernetes/apiserver/audit/audit-file.ts';
import { answerAuditLog, readAuditAfter } from './read-audit.ts';

t.test('readAuditAfter returns each event once, while the files rotate', async (t) => {
  const file = path.join(t.testdir({}), 'audit.log');
  const log = openAuditFile({ file, maxBytes: 1_000, maxFiles: 3, onFault: t.fail });
  const numbersIn = (text: string) => text.match(/\d+/g)?.map(Number) ?? [];
  const readAll = async (first: LogsAnswer): Promise<LogsAnswer> => {
    if (!first.hasMore) return first;
    const rest = await readAll(await readAuditAfter(file, first.cursor ?? ''));
    return { ...rest, text: first.text + rest.text };
  };
  let [cursor, text] = ['', ''];
  for (let number = 0; number < 35; number += 1) {
    log.write(String(number).padEnd(150, 'ä'));
    await log.close();
    if (number % 7 !== 6) continue;
    const read = await readAll(await readAuditAfter(file, cursor));
    [cursor, text] = [read.cursor ?? '', text + read.text];
  }
  t.same(numbersIn(text), [...Array(35).keys()]);
  const config = { api: { audit: { file } } } as Config;
  const last = async (lines: number) =>
    numbersIn((await readAll(await answerAuditLog(config, { lines, after: null }))).text);
  t.same([await last(0), await last(2), await last(4)], [[], [33, 34], [31, 32, 33, 34]]);
  t.equal((await last(1_000)).length, 11);
});
