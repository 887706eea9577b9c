import t from 'tap';
import { explainAge, maxIndexDays, withIndexNumber } from './index-age.ts';
import { firstState } from './state.ts';

const dayMs = 86_400_000;
const startMs = Date.UTC(2027, 2, 1);
const laterMs = startMs + (maxIndexDays + 1) * dayMs;

t.test('explainAge warns when the same index is served for more than a month', async (t) => {
  const seen = withIndexNumber(firstState, 7, startMs);
  t.equal(explainAge(seen, startMs + maxIndexDays * dayMs), null);
  t.match(explainAge(withIndexNumber(seen, 7, laterMs), laterMs), /since 2027-03-01.*trivet publish/);
  t.equal(explainAge(withIndexNumber(seen, 8, laterMs), laterMs), null);
});

t.test('a wrong clock neither causes the warning nor prevents it later', async (t) => {
  const in1970 = withIndexNumber(firstState, 7, 0);
  t.equal(explainAge(in1970, startMs), null);
  const set = withIndexNumber(in1970, 7, startMs);
  t.equal(withIndexNumber(set, 7, 0).indexDay, '2027-03-01');
  const in2099 = withIndexNumber(firstState, 7, Date.UTC(2099, 0, 1));
  t.equal(withIndexNumber(in2099, 7, startMs).indexDay, '2027-03-01');
});
