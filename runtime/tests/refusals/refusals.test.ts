/** Compares what Trivet's API allows and refuses with the recorded answers of kube-apiserver. */
import t from 'tap';
import { allowsMore, type Compared, isServed, knownDifferences, mustFail } from './differences.ts';
import { openTrivet } from './open-trivet.ts';
import { allCases, readRecording } from './recording.ts';
import { runCases } from './run-cases.ts';
import { createWorld } from './world.ts';

t.setTimeout(900_000);

const groups = allCases();
const [cases, expected] = [Object.values(groups).flat(), readRecording(groups)];
const { send, store, faults } = await openTrivet(t);
const callers = await createWorld(send);
const readRevision = async () => (await store.range({ key: Buffer.from('/'), countOnly: true })).revision;
const before = await readRevision();
// Forbidden requests are sent for real, which shows that they have no effect.
const outcomes = await runCases(send, callers, cases, (index) => !mustFail(cases[index]!, expected[index]!));
const all = cases.map((request, index) => ({
  ...request,
  upstream: expected[index]!,
  trivet: outcomes[index]!,
}));
const different = all.filter(({ upstream, trivet }) => upstream !== trivet);
const describe = (list: readonly Compared[]) =>
  list.slice(0, 20).map(({ body, ...rest }) => JSON.stringify({ ...rest, body }).slice(0, 500));

t.comment(
  `${all.length} cases, ${all.filter(({ upstream }) => isServed(upstream)).length} served by kube-apiserver, ${different.length} differences`,
);
t.ok(all.length >= 20_000);
t.strictSame(describe(different.filter(allowsMore)), [], 'Trivet allows nothing that kube-apiserver refuses');
t.equal(await readRevision(), before, 'no refused request and no dry run has written anything');
const reasons = Object.entries(knownDifferences);
t.strictSame(
  describe(different.filter((one) => !reasons.some(([, fits]) => fits(one)))),
  [],
  'all other differences are listed',
);
for (const [reason, fits] of reasons)
  t.ok(different.some(fits), `${different.filter(fits).length} times: ${reason}`);
t.strictSame([...new Set(faults.map(String))], []);
