import t from 'tap';
import { AcmeError } from '../acme/transport.ts';
import { type Attempt, afterFailure, findDelay, isObsolete } from './limits.ts';
import { type OrderRecord, ordersRecord } from './record.ts';
import { chooseIssued, untilNextCheck } from './renewal.ts';

const [minute, hour, day] = [60_000, 3_600_000, 86_400_000];
const host = 'shop.example.net';
const blank = {
  ...ordersRecord.empty,
  server: 'https://acme-v02.api.letsencrypt.org/directory',
  hosts: [host],
};
const issued = (from: number, to: number) => ({
  chain: '',
  key: '',
  notBefore: from * day,
  notAfter: to * day,
});

function attemptOf(fields: Partial<OrderRecord>, more: Partial<Attempt> = {}): Attempt {
  return { record: { ...blank, ...fields }, others: [], isRenewal: false, email: '', now: 0, ...more };
}

function minutesAfter(errors: readonly AcmeError[]): readonly number[] {
  let attempt = attemptOf({});
  return errors.map((error) => {
    const failed = { ...attempt, record: { ...attempt.record, ...afterFailure(attempt, error) } };
    attempt = { ...failed, now: findDelay(failed)?.until ?? 0 };
    return (attempt.now - failed.now) / minute;
  });
}

t.test('a lasting refusal is repeated once a day, and a busy server has its own count', async (t) => {
  const [refused, busy] = [new AcmeError('dns', '', { host }), new AcmeError('busy', '')];
  t.strictSame(
    minutesAfter([...Array(7).fill(refused), ...Array(4).fill(busy), refused]),
    [1, 4, 16, 64, 256, 1024, 1440, 1, 4, 16, 60, 1440],
  );
});

t.test('a corrected setting ends our pause, but not that of the server', async (t) => {
  const after = (error: AcmeError) =>
    findDelay(attemptOf(afterFailure(attemptOf({}), error), { email: 'a@b' }));
  t.equal(after(new AcmeError('invalidContact', '')), null);
  t.equal(after(new AcmeError('busy', '', { waitMilliseconds: 34 * hour }))?.until, 34 * hour);
});

t.test('equal certificates are limited for a week, or for one lifetime', async (t) => {
  const signedAt = [-3 * day, -2 * day, -day];
  t.equal(findDelay(attemptOf({ signedAt }))?.until, 4 * day);
  t.equal(findDelay(attemptOf({ signedAt, issued: issued(-1, 0.5) })), null);
  t.equal(findDelay(attemptOf({ signedAt }, { now: -900 * day })), null, 'the server’s clock was wrong');
});

t.test('changing the set of names evades no limit', async (t) => {
  const others = Array(4).fill({ ...blank, failedChallenges: [{ host, at: 0 }] });
  t.equal(findDelay(attemptOf({}, { others }))?.until, hour);
  t.equal(findDelay(attemptOf({ hosts: ['good.example.net'] }, { others })), null);
  const many = { others: Array(40).fill({ ...blank, hosts: ['a.b.example.net'], firstSignedAt: 0 }) };
  t.equal(findDelay(attemptOf({}, many))?.until, 7 * day);
  t.equal(findDelay(attemptOf({}, { ...many, isRenewal: true })), null);
  t.equal(findDelay(attemptOf({ hosts: ['example.org'] }, many)), null);
  t.equal(findDelay(attemptOf({ server: 'https://private.test' }, many)), null);
});

t.test('a record is kept until a week after its certificate has expired', async (t) => {
  t.strictSame(
    [96, 98].map((today) => isObsolete({ ...blank, issued: issued(0, 90) }, today * day)),
    [false, true],
  );
});

t.test('the server’s window moves the renewal, but never near the expiry', async (t) => {
  const wait = (today: number, start: number, end: number, askAgainMilliseconds: number | null = null) =>
    untilNextCheck(
      issued(0, 90),
      { id: 'a.b', start: start * day, end: end * day, askAgainMilliseconds },
      today * day,
    );
  t.strictSame(
    [wait(5, 3, 4), wait(61, 62, 63), wait(68, 95, 96), wait(1, -900, 91)],
    [0, 6 * hour, 0, 6 * hour],
  );
  t.strictSame([wait(1, 59, 61, 0), wait(1, 59, 61, 9 * day)], [minute, day]);
});

t.test('a renewal by an earlier version is not undone', async (t) => {
  t.strictSame(chooseIssued(issued(0, 90), issued(60, 150)), issued(60, 150));
  t.strictSame(chooseIssued(issued(0, 90), issued(20, 110)), issued(20, 110));
  t.strictSame(chooseIssued(issued(0, 90), issued(1, 91)), issued(0, 90));
});
