/**
 * Pauses agents most of the time, so that they get only a share of the processor, as on an overloaded or
 * emulated machine.
 */
import type { TestNode } from './test-cluster.ts';

export interface Share {
  readonly runMilliseconds: number;
  readonly stopMilliseconds: number;
}

/**
 * Slows down the nodes from now on. All nodes are paused at the same moment, but they resume at different
 * times.
 * @returns a function that lets the nodes run at full speed again.
 */
export function slowDown(nodes: readonly TestNode[], share: Share): () => void {
  const ends = nodes.map((node, index) => {
    let timer: NodeJS.Timeout;
    const run = (): void => {
      signal(node, 'SIGCONT');
      timer = setTimeout(stop, share.runMilliseconds);
    };
    const stop = (): void => {
      signal(node, 'SIGSTOP');
      timer = setTimeout(run, share.stopMilliseconds);
    };
    signal(node, 'SIGSTOP');
    timer = setTimeout(run, (index * share.stopMilliseconds) / nodes.length);
    return () => {
      clearTimeout(timer);
      signal(node, 'SIGCONT');
    };
  });
  return () => {
    for (const end of ends) end();
  };
}

function signal({ pid }: TestNode, name: 'SIGSTOP' | 'SIGCONT'): void {
  if (pid !== null) process.kill(pid, name);
}
