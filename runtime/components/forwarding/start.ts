/** Keeps this machine from routing for its neighbours. The rules stay in the kernel when the agent ends. */
import { derived } from '../../base/derived.ts';
import { readTunnelName } from '../../base/files/tunnel-files.ts';
import { type AskHelper, askHelper } from '../../base/helper.ts';
import { existsSync } from '../../base/host/files.ts';
import { problemIf, thisNode } from '../../base/problems/problem.ts';
import {
  forwardingRules,
  forwardingTable,
  noForwardingRules,
} from '../../kubernetes/network/boundary/forwarding-rules.ts';
import { keepRules, keepTables } from '../../kubernetes/network/kept-tables.ts';
import { installPaths } from '../../machine/install/paths.ts';
import type { AddonRights, ComponentContext, RunningComponent } from '../component.ts';
import { whyNoContainers } from '../containers/why-no-containers.ts';

declare module '../component.ts' {
  interface UsableComponents {
    readonly forwarding: Forwarding;
  }
}

export interface Forwarding extends RunningComponent {
  /** Resolves when the kernel may begin to forward. */
  readonly closed: Promise<void>;
}

/** It sends no requests to the API. */
export const rights = (): AddonRights => ({});

/** A host's administrator may switch forwarding on at any time. */
const readHostMilliseconds = 20_000;

export async function start({ config, clock, log, signal }: ComponentContext): Promise<Forwarding> {
  const { containers, dataDirectory } = config();
  const isHost = existsSync(installPaths.record);
  const hasPods = whyNoContainers(config()) === null;
  // Trivet switches forwarding on only for pods, so other hosts stay as they are.
  if (isHost ? !hasPods : !existsSync(containers.images)) return { closed: Promise.resolve() };
  const tunnel = readTunnelName(dataDirectory);
  const host = isHost ? await import('../../machine/install/own-forwarding.ts') : null;
  const ownFamilies = derived(
    () => [Math.floor(clock.now() / readHostMilliseconds)],
    (_period) => host?.readOwnForwarding() ?? [],
  );
  const wanted = derived(
    () => [config().node.forwarding ?? [], ownFamilies()],
    (exceptions, own) =>
      hasPods || exceptions.length > 0
        ? forwardingRules({ tunnel, exceptions, ownFamilies: own })
        : noForwardingRules,
  );
  const ask: AskHelper = (request) => askHelper(request, containers.helper);
  const tables = keepTables({ ask, clock, log, signal });
  const { written, failure } = keepRules({ tables, clock, signal }, forwardingTable, wanted);
  return {
    closed: written,
    problems: () =>
      problemIf(
        'ForwardingRulesRefused',
        thisNode,
        failure() && `This node cannot write its rules for forwarded packets. The reason: ${failure()}`,
      ),
  };
}
