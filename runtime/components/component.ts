/** A component is a part of the agent that starts, stops and fails by itself. `list.ts` names all of them. */

import type { Worker } from 'node:worker_threads';
import type { AddonsAnswer } from '../admin/addons.ts';
import type { Served } from '../admin/methods.ts';
import type { ClusterStatus } from '../admin/protocol.ts';
import type { Clock } from '../base/clock.ts';
import type { Log } from '../base/logging/log.ts';
import type { Problem } from '../base/problems/problem.ts';
import type { Input } from '../base/repeat.ts';
import type { ClusterRanges } from '../cluster/network/ranges-record.ts';
import type { LiveConfig } from '../config/live-config.ts';
import type { Store } from '../datastore/store.ts';
import type { PolicyRule } from '../kubernetes/apiserver/authorization/policy-rule.ts';
import type { ApiServer } from '../kubernetes/apiserver/http/api-server.ts';
import type { MetricPage } from '../kubernetes/apiserver/metrics/metric-page.ts';
import type { ControllerContext } from '../kubernetes/client/controller-context.ts';
import type { NodeObservation } from '../kubernetes/controllers/nodes/node-object.ts';
import type { PageFolder } from '../kubernetes/node/connections/agent-pages.ts';
import type { QuorumSource } from '../kubernetes/node/local-copy/quorum.ts';
import type { RunningNode } from '../kubernetes/node/start-node.ts';
import type { Credentials } from '../peers/trust.ts';
import type { Declaration } from './declaration.ts';
import type { FollowedMembers } from './nodes/members.ts';

export type Server = Pick<ApiServer, 'handleAs'>;

export interface Component extends Omit<Declaration, 'isEnabled'> {
  /** Missing if the component is always enabled. */
  readonly isEnabled?: (config: LiveConfig) => boolean;
  readonly load: () => Promise<ComponentModule>;
}

export interface ComponentModule {
  /** The requests that it may send to the API (`runner/rights.ts`). Default: all. */
  readonly rights?: (config: LiveConfig) => AddonRights;
  /** Imports the further code that `start` will need, while the node still waits for its cluster. */
  readonly preload?: (config: LiveConfig) => Promise<void>;
  /** Called on every node, also without a quorum. All work must end when `context.signal` aborts. */
  readonly start: (context: ComponentContext) => RunningComponent | Promise<RunningComponent>;
  /**
   * Called by `trivet disable` on one node, after the addon has stopped. Removes the addon's own objects, and
   * its entries in the status of users' objects. It may be repeated.
   */
  readonly cleanUp?: (services: NodeServices, options: { readonly deleteData: boolean }) => Promise<void>;
}

export interface AddonRights {
  readonly everywhere?: readonly PolicyRule[];
  /** Unlike in RBAC, a rule's names also limit `create`. */
  readonly kubeSystem?: readonly PolicyRule[];
}

export interface RunningComponent {
  /**
   * Called on one node of the cluster. Works until `context.signal` aborts, and writes only through `server`.
   */
  readonly lead?: (context: ControllerContext, server: Server) => void;
  /** Returns the problems that this node knows. It is called every few seconds, so it must be cheap. */
  readonly problems?: () => readonly Problem[];
  /** Reads problems from the API, with the same result on every node. Not called without a quorum. */
  readonly clusterProblems?: () => Promise<readonly Problem[]>;
  /** For `trivet addons`: a full sentence on why the addon cannot work on this node yet; otherwise null. */
  readonly waitsFor?: () => string | null;
  /** For `trivet addons`: facts such as the addresses in use, one line each. */
  readonly details?: () => readonly string[];
  /** From `serve` of the table in its `methods.ts`. */
  readonly methods?: Served;
  /** Requests from the same component on other nodes (`serve` of the table in its `calls.ts`). */
  readonly calls?: Readonly<Record<string, NodeCall>>;
  /** Pages below `nodes/NAME/proxy`, by the first part of their path. */
  readonly pages?: Readonly<Record<string, PageFolder>>;
  /**
   * Metrics for the page `/metrics/NAME` of this node, by NAME. The name `kubelet` stands for `/metrics`.
   * Several components may add to one page.
   */
  readonly metrics?: Readonly<Record<string, MetricPage>>;
  /** Called after the signal has aborted. Only `disabled` may remove what applications depend on. */
  readonly stop?: (reason: StopReason) => void | Promise<void>;
}

/** `signal` aborts when the caller has left. */
export type NodeCall = (params: unknown, signal: AbortSignal) => Promise<unknown>;

export type StopReason = 'disabled' | 'restart' | 'shutdown';

/** The components that others can use, by name. Each adds its own line with `declare module`. */
// biome-ignore lint/suspicious/noEmptyInterface: only an interface can be augmented
export interface UsableComponents {}

export interface ComponentContext extends NodeServices {
  readonly signal: AbortSignal;
  /** Announces each change of `config()`. */
  readonly configChanges: Input;
  /** Resolves when another component runs. If that one stops, the caller is restarted. */
  readonly use: <Name extends keyof UsableComponents>(name: Name) => Promise<UsableComponents[Name]>;
  /**
   * Wraps a listener for an object that outlives this component. The result does nothing after `signal` has
   * aborted, and its errors restart this component instead of the one that calls it.
   */
  readonly guard: <Words extends unknown[]>(listener: (...words: Words) => void) => (...words: Words) => void;
}

/** The parts of the agent that all components share. */
export interface NodeServices {
  readonly config: () => LiveConfig;
  /** This node's API. Requests wait until it has started, which may need a quorum. */
  readonly server: Server;
  /** Only for leases. Everything else goes through the API. */
  readonly store: Store;
  readonly serving: QuorumSource;
  readonly members: FollowedMembers;
  /** Returns what `trivet status` shows on this node. It works without a quorum. */
  readonly status: () => Promise<ClusterStatus>;
  /** Returns the present problems of this node's components, without delays. */
  readonly nodeProblems: () => readonly Problem[];
  /** The same for all nodes, with `clusterProblems`. Resolves with null while they are unknown. */
  readonly componentProblems: (maxAgeMilliseconds: number) => Promise<readonly Problem[] | null>;
  /** Returns what `trivet addons` shows. */
  readonly addons: () => Promise<AddonsAnswer>;
  /** Returns the TCP ports of the enabled addons that are not for visitors, with the addons' names. */
  readonly reservedPorts: () => ReadonlyMap<number, string>;
  /** Null while this machine runs no node agent. Unlike `use`, it never restarts the caller. */
  readonly runningNode: () => RunningNode | null;
  readonly credentials: () => Credentials;
  readonly ranges: () => ClusterRanges;
  /** Null until the list of members has this machine. */
  readonly nodeName: () => string | null;
  /** Describes this machine as its Node does. Null until the list of members has it. */
  readonly observeNode: () => NodeObservation | null;
  /** Writes the status of this machine's Node now, instead of at its next interval. */
  readonly reportNode: () => void;
  /** The IDs of the keys whose service account tokens the API accepts. */
  readonly tokenKeyIds: () => readonly string[];
  /** Starts a thread with one of the roles of `agent/core/core-thread.ts`. */
  readonly startThread: (role: string) => Worker;
  /** `wallNow` is the time on most members' clocks. */
  readonly clock: Clock;
  readonly log: Log;
}

/** Rejects if it has no answer. */
export type ProblemSource = () => Promise<readonly Problem[]>;
