/**
 * The agent's main thread. It serves the administration protocol and the Kubernetes API, and reports to
 * systemd. The datastore, the cluster and the peer port are in the core thread, so that no work here can
 * delay a heartbeat.
 */

import path from 'node:path';
import type { AdminMethod, AdminResult } from '../admin/methods.ts';
import { dispatch } from '../admin/methods.ts';
import type { LogsAnswer } from '../admin/protocol.ts';
import {
  type AdminCall,
  type AdminServer,
  localCall,
  serveAdminConsole,
  serveAdminSocket,
} from '../admin/server.ts';
import { stopPodsFirst } from '../admin/stop-pods.ts';
import { makeDirectoryDurably, readTextIfPresent, writeFileDurably } from '../base/files/durable.ts';
import { rmSync } from '../base/host/files.ts';
import { createLog, isWarning, type Log } from '../base/logging/log.ts';
import { messageOf } from '../base/message-of.ts';
import { problemOf, sentencesOf, thisNode } from '../base/problems/problem.ts';
import { listedProblems } from '../base/problems/sentences.ts';
import { isComplete } from '../config/layers.ts';
import { type ConfigPaths, type LoadedConfig, loadConfig } from '../config/load.ts';
import { explainOtherSystems } from '../machine/disks/other-systems.ts';
import type { Saving } from '../machine/journal/save-regularly.ts';
import { openPageProblems } from '../machine/network/open-page.ts';
import { isUpdateOfSite } from '../migrations/update-of-site.ts';
import { recordOperator } from './administration/audit-log.ts';
import { ConfigReporter } from './administration/config-report.ts';
import { answerLogs, type DeviceLogOptions, keepDeviceLog } from './administration/device-log.ts';
import { LogForwarding } from './administration/forward-log.ts';
import { withinRole } from './administration/operator-rights.ts';
import { SystemMethods } from './administration/system-methods.ts';
import { applyTimeServers } from './apply-time-servers.ts';
import { forgetKeptSecrets, forgetSecrets } from './forget-secrets.ts';
import type { Joining } from './joining.ts';
import { agentMethods } from './methods.ts';
import { findRefusal, startRefusing } from './refusing.ts';
import { keepMallocTrimmed, settleAfterStart } from './settle.ts';
import { connectServiceManager, type ServiceManager } from './systemd.ts';
import { explainRestart, recordStart, recordStop } from './unplanned-restart.ts';
import { Watchdog } from './watchdog.ts';
import { type Logging, pause, startNode, startWaiting, type Work } from './work.ts';

/**
 * Runs until SIGTERM or SIGINT, or until the node cannot continue (exit code 1). An agent that has no cluster
 * configured also exits as soon as a configuration source provides one. The service manager then restarts the
 * agent. After `trivet join`, the machine becomes a node without a restart of the agent.
 */
export async function runAgent(paths: ConfigPaths): Promise<void> {
  let saving: Saving | null = null;
  const writeLine = (line: string): void => {
    process.stdout.write(line);
    if (isWarning(line)) saving?.hurry();
  };
  const log = createLog(writeLine);
  const systemd = connectServiceManager(process.env);
  const watchdog = new Watchdog(systemd, log);
  const ended = Promise.withResolvers<void>();
  // The promise may reject during the start. It is awaited below, so ignore the rejection here.
  ended.promise.catch(() => {});
  const running = await Running.start(paths, systemd, { log, writeLine }, ended);
  saving = keepDeviceLog(running.logOptions, log);
  const servers = await openAdministration(running, log).catch((error: unknown) => {
    ended.reject(error);
    return [];
  });
  watchdog.watch(() => running.ping());
  void settleAfterStart();
  void keepMallocTrimmed();
  for (const signal of ['SIGTERM', 'SIGINT'] as const) {
    process.once(signal, () => running.stop().then(ended.resolve));
  }
  try {
    await ended.promise;
  } catch (error) {
    log.fatal(messageOf(error));
    // The machine may shut down before the agent runs again.
    recordStop(running.loaded.config.dataDirectory);
    process.exitCode = 1;
  }
  for (const server of servers) server.close();
  await running.close();
  await watchdog.close();
  await saving?.stop();
  process.exit();
}

/**
 * Holds the active configuration and the agent's current work: either running a node or waiting for a
 * cluster. `trivet join` replaces both.
 */
export class Running {
  readonly #paths: ConfigPaths;
  readonly #systemd: ServiceManager;
  readonly #logging: Logging;
  readonly #ended: PromiseWithResolvers<void>;
  readonly #system: SystemMethods;
  /** Loaded with the first `join` request, because most machines never get one. */
  #joining: Promise<Joining> | null = null;
  readonly #syslog = new LogForwarding();
  #loaded: LoadedConfig;
  #work: Work;
  #isRefusing = false;
  #witnessWarnings: readonly string[] = [];

  static async start(
    paths: ConfigPaths,
    systemd: ServiceManager,
    logging: Logging,
    ended: PromiseWithResolvers<void>,
  ): Promise<Running> {
    const running = new Running(paths, systemd, logging, ended);
    const { config } = running.#loaded;
    const refusal = isComplete(config) && isUpdateOfSite(config) ? await findRefusal(config) : '';
    if (refusal) {
      running.#work = startRefusing(running.#loaded, refusal, systemd, logging.log);
      running.#isRefusing = true;
      return running;
    }
    recordStart(config.dataDirectory);
    await running.#begin(refusal === null);
    return running;
  }

  private constructor(
    paths: ConfigPaths,
    systemd: ServiceManager,
    logging: Logging,
    ended: PromiseWithResolvers<void>,
  ) {
    this.#paths = paths;
    this.#systemd = systemd;
    this.#logging = logging;
    this.#ended = ended;
    this.#loaded = loadConfig(paths);
    this.#work = pause(this.#loaded);
    const timeWarnings = applyTimeServers(this.#loaded.config);
    const config = new ConfigReporter(() => this.#loaded, paths);
    this.#system = new SystemMethods(
      async () => await this.#ask('status'),
      {
        report: () => config.report(),
        problems: () => [
          ...listedProblems('SettingNotInForce', thisNode, [
            ...config.warnings(),
            ...timeWarnings,
            ...this.#witnessWarnings,
          ]),
          ...explainRestart(this.#loaded.config.dataDirectory).map((text) =>
            problemOf('UnplannedRestart', thisNode, text),
          ),
          ...openPageProblems(),
          ...listedProblems('OtherSystemFound', thisNode, explainOtherSystems()),
          ...this.#syslog.warnings().map((text) => problemOf('LogNotForwarded', 'Log system', text)),
        ],
      },
      undefined,
      () => stopPodsFirst(this.#loaded.config.admin.socket),
    );
  }

  get loaded(): LoadedConfig {
    return this.#loaded;
  }

  get logOptions(): DeviceLogOptions {
    return { dataDirectory: this.#loaded.config.dataDirectory };
  }

  /** Returns warnings about this machine and its configuration, for the log at the start. */
  warnings(): readonly string[] {
    return this.#system.problems().map(sentencesOf);
  }

  readonly #handlers = agentMethods.serveSome({
    join: async (params, call) => {
      this.#joining ??= this.#openJoining();
      return (await this.#joining).serve(params, call);
    },
    logs: (params, call) =>
      params.unit === 'audit'
        ? (this.#work.answer(call) as Promise<LogsAnswer>)
        : answerLogs(this.logOptions, params),
    'system.hardware': async () => {
      const { checkHardware } = await import('./administration/hardware/check-hardware.ts');
      const { dataDirectory, datastore } = this.#loaded.config;
      return checkHardware(dataDirectory, datastore.electionMilliseconds);
    },
  });

  async answer(call: AdminCall): Promise<unknown> {
    const answer = () =>
      dispatch(this.#handlers, call) ?? dispatch(this.#system.handlers, call) ?? this.#work.answer(call);
    return recordOperator(call, this.#logging.log, () => withinRole(call, answer));
  }

  async ping(): Promise<void> {
    await this.#ask('ping');
  }

  stop(): Promise<void> {
    if (!this.#isRefusing) recordStop(this.#loaded.config.dataDirectory);
    return this.#work.stop();
  }

  close(): Promise<void> {
    return this.#work.close().finally(() => this.#syslog.close());
  }

  /** @param lacksReplica whether a member must ask the others for obstacles, as a blank node always does */
  async #begin(lacksReplica = false): Promise<void> {
    const loaded = this.#loaded;
    const { config, base } = await this.#inForce(loaded);
    const { log } = this.#logging;
    forgetKeptSecrets(loaded, log);
    keepConfiguration(loaded, log);
    this.#syslog.use(config);
    const isNode = isComplete(config) && isComplete(base);
    this.#work = isNode
      ? await startNode({ ...config, base, settings: loaded.settings }, this.#systemd, this.#logging, {
          askStatus: () => this.answer(localCall('status', { withLogs: true })),
          onSettings: (live) => this.#syslog.use(live),
          fail: this.#ended.reject,
          lacksReplica,
          onEnrolled: () => forgetSecrets(loaded, this.#paths.bootPartition, log),
        })
      : startWaiting(loaded, this.#systemd, log, () => this.#lookAgain());
  }

  async #inForce({ config, base }: LoadedConfig): Promise<Pick<LoadedConfig, 'config' | 'base'>> {
    this.#witnessWarnings = [];
    if (!config.node.witness) return { config, base };
    const { whyNoWitness, withoutWitness } = await import('./become-witness.ts');
    const why = whyNoWitness(config);
    if (why === null) return { config, base };
    this.#witnessWarnings = [why];
    return { config: withoutWitness(config), base: withoutWitness(base) };
  }

  #lookAgain(): void {
    if (loadConfig(this.#paths).state !== 'complete') return;
    this.#logging.log.info(
      'A source of configuration names the cluster now: the agent ends, and starts again as a node.',
    );
    this.#ended.resolve();
  }

  /**
   * Stops the current work, changes the sources of configuration, and begins again with the new
   * configuration.
   */
  async #restart(change: () => void): Promise<void> {
    const before = this.#work;
    this.#work = pause(this.#loaded);
    await before.stop();
    await before.close();
    try {
      change();
      this.#loaded = loadConfig(this.#paths);
    } finally {
      // Begin again even after an error, because otherwise the agent would neither run a node nor wait for a
      // cluster.
      await this.#begin().catch(this.#ended.reject);
    }
  }

  async #openJoining(): Promise<Joining> {
    const { Joining } = await import('./joining.ts');
    const { findCluster } = await import('../cluster/enrolment/find-cluster.ts');
    return new Joining({
      log: this.#logging.log,
      loaded: () => this.#loaded,
      status: async () => await this.#ask('status'),
      formation: async () => await this.#ask('node.formation'),
      restart: (change) => this.#restart(change),
      find: findCluster,
    });
  }

  #ask<Method extends AdminMethod>(method: Method): Promise<AdminResult<Method>> {
    return this.#work.answer(localCall(method)) as Promise<AdminResult<Method>>;
  }
}

/**
 * Saves the texts of the configuration's sources. If a source is missing or invalid at a later start, the
 * agent uses the saved text. If a text is null, its saved file is deleted.
 */
function keepConfiguration({ toKeep }: LoadedConfig, log: Log): void {
  try {
    for (const { file, text } of toKeep) {
      if (readTextIfPresent(file) === text) continue;
      makeDirectoryDurably(path.dirname(file));
      if (text === null) rmSync(file);
      else writeFileDurably(file, text);
    }
  } catch (error) {
    // The disk may be full, for example. The node can still do its work.
    log.warn(`The configuration could not be kept for the next start: ${(error as Error).message}`);
  }
}

async function openAdministration(running: Running, log: Log): Promise<AdminServer[]> {
  for (const warning of running.warnings()) log.warn(warning);
  const handler = (call: AdminCall): Promise<unknown> => running.answer(call);
  const { admin } = running.loaded.config;
  const servers = [await serveAdminSocket(admin.socket, handler)];
  for (const device of admin.consoles) {
    const server = serveAdminConsole(device, handler);
    if (server) servers.push(server);
    else log.debug({ device }, 'this console does not exist and is not served');
  }
  return servers;
}
