/** `npm run record:refusals`: sends all cases to the kube-apiserver on the PATH, and records its outcomes. */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { senderFor } from '../../testing/api-sender.ts';
import { until } from '../../testing/until.ts';
import { startUpstream } from '../benchmarks/api/start-upstream.ts';
import { makeAdministrator } from './administrator.ts';
import { allCases, writeRecording } from './recording.ts';
import { runCases } from './run-cases.ts';
import { createWorld, judgedMinor } from './world.ts';

const program = 'kube-apiserver';
const server = execFileSync(program, ['--version'], { encoding: 'utf8' }).trim();
if (!server.includes(`v1.${judgedMinor}.`)) throw new Error(`For ${server}, change judgedMinor in world.ts.`);
const directory = mkdtempSync(path.join(tmpdir(), 'trivet-'));
const { cert, key } = makeAdministrator();
const upstream = await startUpstream({
  program,
  size: 1,
  directory: path.join(directory, 'upstream'),
  client: { port: 0, ca: cert, certificate: cert, key },
  // The first two are kubeadm's settings. Flow control would refuse requests by chance.
  options: [
    '--enable-admission-plugins=NodeRestriction',
    '--allow-privileged',
    '--enable-priority-and-fairness=false',
  ],
  say: console.error,
});
try {
  const send = senderFor(upstream.targets[0]!.port, { cert, key });
  await until(
    'kube-apiserver is ready',
    async () => (await send({ method: 'GET', path: '/readyz' })).code === 200,
    180,
  );
  const cases = allCases();
  const outcomes = await runCases(send, await createWorld(send), Object.values(cases).flat(), () => true);
  writeRecording(server, cases, outcomes);
  console.log(`Recorded ${outcomes.length} outcomes of ${server}.`);
} finally {
  await upstream.stop();
  rmSync(directory, { recursive: true });
}
