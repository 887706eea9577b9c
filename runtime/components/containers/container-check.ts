/**
 * Answers `containers.check`, with which the trial of an update asks whether this machine can start
 * containers.
 */
import type { Config } from '../../config/schema.ts';
import { openCriClient } from '../../kubernetes/node/engine/cri-client.ts';
import type { RunningNode } from '../../kubernetes/node/start-node.ts';
import { tryContainer } from '../../kubernetes/node/try-container.ts';

export interface CheckedNode {
  readonly node: RunningNode | null;
  readonly problem: string;
  readonly hasQuorum: boolean;
}

/** Returns why no container starts; '' if one did. */
export async function checkContainers(
  config: Pick<Config, 'containers'>,
  { node, problem, hasQuorum }: CheckedNode,
): Promise<string> {
  // Without a quorum and a local copy, the node cannot set up its pod network. That is not the version's
  // fault.
  if (node === null || (problem !== '' && hasQuorum)) return problem;
  const engine = openCriClient(config.containers.engine);
  return await tryContainer(engine, problem === '').finally(() => engine.close());
}
