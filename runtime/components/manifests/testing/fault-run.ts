/** Takes a simulated site through good and bad releases, while leaders and power are lost. */

import type { Test } from 'tap';
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { resources } from '../../../kubernetes/client/object-ref.ts';
import { inChart, jobOf, objectOf, workloadOf } from './releases.ts';
import { type Fault, simulateSite } from './simulated-site.ts';

function releaseOf(version: number, program: string, migration?: string): readonly ApiObject[] {
  return [
    inChart(workloadOf('Deployment', 'web', `${program}:${version}`)),
    inChart(workloadOf('StatefulSet', 'db', `${program}:${version}`)),
    objectOf('ConfigMap', `v${version}`),
    objectOf('Secret', `v${version}`),
    ...(migration ? [inChart(jobOf('migrate', `${migration}:${version}`), 'pre-upgrade')] : []),
  ];
}

export async function runFaults(t: Test, chooseFault: () => Fault): Promise<void> {
  const site = await simulateSite(t, releaseOf(1, 'good'));
  const steps = [
    { program: 'good', migration: 'migrate', outcome: 'passed', serving: 'good:2 good:2', stay: [2] },
    { program: 'crash', outcome: 'undone', serving: 'good:2 good:2', stay: [2, 3] },
    { program: 'good', migration: 'crash', outcome: 'undone', serving: 'good:2 good:2', stay: [2, 3, 4] },
    { program: 'crash', migration: 'migrate', outcome: 'stopped', serving: 'good:2', stay: [2, 3, 4, 5] },
    { program: 'good', outcome: 'passed', serving: 'good:6 good:6', stay: [3, 4, 6] },
  ] as const;
  for (const [index, step] of steps.entries()) {
    const version = index + 2;
    site.chooseFault = chooseFault;
    site.offer(version, releaseOf(version, step.program, 'migration' in step ? step.migration : undefined));
    await site.reaches(version, step.outcome, 3_000);
    await site.wait(20);
    site.chooseFault = () => null;
    await site.wait(60);
    t.equal(site.serving(), step.serving, `version ${version} is ${step.outcome}`);
    const { items } = await site.client.list({ ...resources.secrets, namespace: 'default' });
    t.strictSame(
      items.map(({ metadata }) => metadata.name),
      step.stay.map((one) => `v${one}`),
    );
  }
  // A migration that fails after an interruption gets one more attempt.
  t.match(
    site.applied.join('').replaceAll('shop ', ''),
    /^1232(42){1,2}56$/,
    'the site does not go back and forth',
  );
  t.strictSame(
    site.pods.runs.filter((image) => image !== 'crash:4'),
    ['migrate:2', 'migrate:5'],
  );
  t.strictSame(await site.problems(), []);
  t.comment(`${site.writes} writes`);
}
