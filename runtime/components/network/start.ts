/**
 * Follows the Secret with `network.yaml`, and the Wi-Fi settings that another machine has passed on. The
 * machine's own service gives each change its trial (`runtime/machine/network/`).
 */
import { isDeepStrictEqual } from 'node:util';
import { readBootId } from '../../base/boot-id.ts';
import { pause } from '../../base/clock.ts';
import { readTextIfPresent, writeFileDurably } from '../../base/files/durable.ts';
import { existsSync, rmSync } from '../../base/host/files.ts';
import { type Problem, problemIf, thisNode } from '../../base/problems/problem.ts';
import { repeat } from '../../base/repeat.ts';
import { rule } from '../../kubernetes/apiserver/authorization/default-roles/role.ts';
import { decodeFrom, entryFor } from '../../kubernetes/client/object-records.ts';
import { refIn, resources } from '../../kubernetes/client/object-ref.ts';
import {
  type NetworkRequest,
  type NetworkState,
  networkPaths,
  networkStateRecord,
  toPassOnRecord,
} from '../../machine/network/network-state.ts';
import type { AddonRights, ComponentContext, RunningComponent } from '../component.ts';
import { secretText } from '../own-secret.ts';
import { networkSecret } from './declaration.ts';
import { passedOnRecord } from './passed-on.ts';

const wantedRef = refIn(resources.secrets, { namespace: 'kube-system', name: networkSecret.name });
const passedOnRef = { ...wantedRef, name: 'trivet-wifi' };

const everyMilliseconds = 20_000;
/** All machines must have read a change before the first one leaves the old network and the quorum. */
const spreadMilliseconds = 2 * everyMilliseconds;
/** The pause before a request without a verdict is repeated, for example while the internet is down. */
const againMilliseconds = 180_000;
/** A change on the page that went back is reported for this time. */
const pageFailureMilliseconds = 86_400_000;

export const rights = (): AddonRights => ({
  kubeSystem: [
    rule('get', '-', 'secrets', wantedRef.name),
    rule('get create patch', '-', 'secrets', passedOnRef.name),
  ],
});

export function start(context: ComponentContext, paths = networkPaths): RunningComponent {
  const { client, clock, signal, members, nodeName } = context;
  const readState = () => networkStateRecord.decode(readTextIfPresent(paths.state));
  let fault: string | null = null;
  let asked = { request: null as NetworkRequest | null, at: 0 };

  /** Publishes the Wi-Fi settings from this machine's page. @param replaces those of `network.yaml` */
  const passOn = async (replaces: unknown): Promise<void> => {
    const wifi = toPassOnRecord.decode(readTextIfPresent(paths.toPassOn));
    if (wifi === null) return;
    const { namespace, name } = passedOnRef;
    const data = entryFor(passedOnRecord, { wifi, replaces });
    const body = { apiVersion: 'v1', kind: 'Secret', metadata: { namespace, name }, data };
    await client.patch(passedOnRef, { kind: 'apply', force: true, body });
    rmSync(paths.toPassOn);
  };

  const round = async (): Promise<void> => {
    const [name, names] = [nodeName(), members.known()?.map((one) => one.name)];
    if (name === null || names === undefined) return;
    const secret = await client.find(wantedRef);
    const planned = secret
      ? (await import('./plan-request.ts')).planRequest(secretText(secret, networkSecret.key), name, names)
      : { fields: {}, probes: [], siteWifi: null, fault: null };
    fault = planned.fault;
    if (planned.fields === null) return;
    await passOn(planned.siteWifi);
    const entered = decodeFrom(await client.find(passedOnRef), passedOnRecord);
    const passedOn = entered && isDeepStrictEqual(entered.replaces, planned.siteWifi) ? entered.wifi : null;
    const request = { fields: planned.fields, passedOn, probes: planned.probes };
    if (existsSync(paths.request) || !isDue(request, readState())) return;
    if (isDeepStrictEqual(request, asked.request) && clock.now() < asked.at + againMilliseconds) return;
    asked = { request, at: clock.now() };
    if (names.length > 1) await pause(clock, spreadMilliseconds, signal);
    if (!signal.aborted) writeFileDurably(paths.request, JSON.stringify(request));
  };

  void repeat({ ...context, everyMilliseconds, failure: 'changes of the network cannot be read' }, round);
  return {
    problems: () => [
      ...problemIf('NetworkChangeRefused', `Secret kube-system/${wantedRef.name}`, fault),
      ...problemsOfChanges(readState(), clock.wallNow()),
    ],
  };
}

/** A request that went back is not repeated, but one without a verdict is. */
function isDue(request: NetworkRequest, { accepted, waiting }: NetworkState): boolean {
  if (waiting === null) return !isDeepStrictEqual(request, accepted);
  return waiting.failure === null || !isDeepStrictEqual(request, waiting.request);
}

function problemsOfChanges({ waiting, pageFailure }: NetworkState, now: number): readonly Problem[] {
  const isRecent =
    pageFailure !== null &&
    (pageFailure.bootId === null || pageFailure.bootId !== readBootId()) &&
    Math.abs(now - pageFailure.at) < pageFailureMilliseconds;
  const text = waiting?.failure
    ? `A change of the network was undone. ${waiting.failure} The machine tries the change again if it loses its contact.`
    : isRecent && `A change on the set-up page was undone. ${pageFailure.text}`;
  const waits =
    'A change of the network waits for its trial. It needs the fleet’s bucket, or a server of "probes".';
  return [
    ...problemIf('NetworkChangeUndone', thisNode, text),
    ...problemIf('NetworkChangeWaits', thisNode, waiting?.failure === null && waits),
  ];
}
