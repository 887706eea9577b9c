/** A network namespace that has only loopback, so that online machines reach nothing but a test's servers. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import type { Test } from 'tap';
import { debianPrograms } from '../../../image/builder/packages/testing/debian-programs.ts';

/** Returns the words that run a command in the namespace. Needs root. */
export async function openClosedNetwork(t: Test): Promise<readonly string[]> {
  const ip = (await debianPrograms('iproute2'))('usr/bin/ip');
  const script = '"$@" link set lo up && echo ready && exec cat';
  const holder = spawn('unshare', ['--net', 'sh', '-c', script, 'sh', ...ip], {
    stdio: ['pipe', 'pipe', 'inherit'],
  });
  t.teardown(() => void holder.stdin.end());
  const [first] = await Promise.race([once(holder.stdout, 'data'), once(holder, 'exit')]);
  if (String(first) !== 'ready\n') throw new Error('The network namespace has not started.');
  return ['nsenter', '--target', String(holder.pid), '--net'];
}
