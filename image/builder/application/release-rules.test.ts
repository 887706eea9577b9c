import t from 'tap';
import { inChart, jobOf, rulesOf } from '../../../runtime/components/manifests/testing/releases.ts';
import { openProject } from './testing/open-project.ts';

t.setTimeout(600_000);
const { write, resolve } = openProject(t);
const job = jobOf('migrate', 'example.com/migrate:1');

async function warningsOf(objects: readonly object[], fields = ''): Promise<string[]> {
  write({ 'm/a.yaml': objects.map((one) => JSON.stringify(one)).join('\n---\n') });
  const { warnings } = await resolve(`manifests: [m]\nstrict: true\n${fields}`, { architecture: null });
  return warnings.filter((text) => text.includes('not rolled back'));
}

await t.test('a Job that runs for each version needs a choice of "undo"', async (t) => {
  const asked = [/a\.yaml, line 1: Job migrate runs for each version.*Set "release.undo" in the recipe/];
  t.match(await warningsOf([job]), asked);
  t.match(await warningsOf([job], 'release: { trialSeconds: 60 }'), asked);
  t.match(await warningsOf([inChart(job, 'pre-upgrade')]), asked);
  t.match(await warningsOf([job, rulesOf({ trialSeconds: 60 })]), [/"undo" in the ConfigMap rules/]);
});

await t.test('a choice, or a Job that runs only once, gets no warning', async (t) => {
  const once = { ...job, metadata: { name: 'once', annotations: { 'trivet/run-each-version': 'false' } } };
  t.strictSame(await warningsOf([job], 'release: { undo: safe }'), []);
  t.strictSame(await warningsOf([job, rulesOf({ undo: 'always' })]), []);
  t.strictSame(await warningsOf([job], 'release: { undoData: true }'), []);
  t.strictSame(await warningsOf([once, inChart(job, 'post-install')]), []);
});
