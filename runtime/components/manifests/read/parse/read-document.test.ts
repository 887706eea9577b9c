import t from 'tap';
import { readDocument } from './read-document.ts';

const read = (text: string) => readDocument({ text, linesBefore: 4 }, { name: 'a.yaml', maxTokens: 20_000 });
const prices = Array.from({ length: 10_000 }, (_, cents) => ({ cents }));

t.test('large JSON needs no syntax tree', async (t) => {
  const { value, lineOf } = read(`\n${JSON.stringify({ prices })}`);
  t.strictSame([value, lineOf([])], [{ prices }, 6]);
});

t.test('a document that would take much memory or time is refused before it is parsed', async (t) => {
  const rows = (count: number, row: string) => `first: &one 1\nrows:\n${`- ${row}\n`.repeat(count)}`;
  t.throws(() => read(rows(10_000, 'a')), /a.yaml, line 5: .* more than 20,000 words and marks: split it/);
  t.throws(() => read(rows(2_001, '*one')), /more than 2,000 aliases/);
  t.ok(read(`text: |\n${'  * a, b\n'.repeat(100_000)}`).value);
});
