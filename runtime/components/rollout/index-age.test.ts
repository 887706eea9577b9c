import t from 'tap';
import { explainAge, maxIndexDays, withIndexNumber } from './index-age.ts';
import { firstState } from './state.ts';

const dayMilliseconds = 86_400_000;
const startMilliseconds = Date.UTC(2027, 2, 1);
const laterMilliseconds = startMilliseconds + (maxIndexDays + 1) * dayMilliseconds;

t.test('explainAge warns when the same index is served for more than a month', async (t) => {
  const seen = withIndexNumber(firstState, 7, startMilliseconds);
  t.equal(explainAge(seen, startMilliseconds + maxIndexDays * dayMilliseconds), null);
  t.match(
    explainAge(withIndexNumber(seen, 7, laterMilliseconds), laterMilliseconds),
    /since 2027-03-01.*trivet publish/,
  );
  t.equal(explainAge(withIndexNumber(seen, 8, laterMilliseconds), laterMilliseconds), null);
});

t.test('a wrong clock neither causes the warning nor prevents it later', async (t) => {
  const in1970 = withIndexNumber(firstState, 7, 0);
  t.equal(explainAge(in1970, startMilliseconds), null);
  const set = withIndexNumber(in1970, 7, startMilliseconds);
  t.equal(withIndexNumber(set, 7, 0).indexDay, '2027-03-01');
  const in2099 = withIndexNumber(firstState, 7, Date.UTC(2099, 0, 1));
  t.equal(withIndexNumber(in2099, 7, startMilliseconds).indexDay, '2027-03-01');
});
