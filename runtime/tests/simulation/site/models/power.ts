/** Plays firmware and systemd: starts and stops a machine, and keeps its real agent running. */
import { serveAdminSocket } from '../../../../admin/server.ts';
import { Running } from '../../../../agent/agent.ts';
import { connectServiceManager } from '../../../../agent/systemd.ts';
import { createLog } from '../../../../base/logging/log.ts';
import { messageOf } from '../../../../base/message-of.ts';
import { devicePaths } from '../../../../machine/updates/device.ts';
import { programmingError } from '../../../../testing/tolerated-errors.ts';
import { Program } from '../world/world.ts';
import { runPrograms } from './database.ts';
import { drbdOf, runDrbd } from './drbd.ts';
import { serveHelper } from './helper.ts';
import { configFile, mountImage } from './image.ts';
import { AgentProgram, type Machine } from './site.ts';
import { serveUpdates, watchTrial } from './update-service.ts';

const agentRestartMilliseconds = 2_000;
/** The time in which a site moves the pods of a lost machine. */
export const failoverSeconds = 30;

export function cutPower(machine: Machine): void {
  machine.powerCuts += 1;
  machine.offSince ??= machine.world.now;
  halt(machine);
  machine.site.disturb(failoverSeconds);
}

export function restorePower(machine: Machine): void {
  machine.powerCuts -= 1;
  if (machine.powerCuts > 0) return;
  machine.offSince = null;
  switchOn(machine);
}

/** The firmware's work ends with a power cut, like that of a kernel. */
const firmware = new WeakMap<Machine, Program>();

export function switchOn(machine: Machine): void {
  const program = new Program(machine);
  firmware.set(machine, program);
  machine.site.disturb(5);
  program.after(machine.world.between(1_000, 5_000), () => boot(machine));
}

function halt(machine: Machine): void {
  for (const program of [firmware.get(machine), machine.kernel, machine.agent]) program?.end();
  Object.assign(machine, { kernel: null, agent: null, isShuttingDown: false });
  machine.containers.clear();
  machine.disk.losePower(machine.world.random);
}

function boot(machine: Machine): void {
  const { site, slots, name } = machine;
  const version = site.publisher.version(slots.boot());
  if (version !== machine.version) site.journal.tell(`${name} starts version ${version.name}`);
  machine.version = version;
  if (version.kind === 'panics') return void switchOn(machine);
  mountImage(machine);
  machine.kernel = new Program(machine);
  machine.kernel.after(0, () => {
    serveHelper(machine);
    serveUpdates(machine);
    if (site.plan.claim === 'replicated') runDrbd(machine);
    if (version.kind !== 'has no agent') startAgent(machine);
    if (slots.status().state === 'trial')
      void watchTrial(machine).then(async (hasFailed) => {
        if (hasFailed && !machine.isShuttingDown) await restart(machine);
      });
    void site.every(1, () => {
      runPrograms(machine);
      if (machine.isShuttingDown || !machine.disk.find(devicePaths.powerRequests.reboot)) return;
      site.emit('plannedRestart', machine);
      void restart(machine);
    });
  });
}

async function restart(machine: Machine): Promise<void> {
  const { site, agent } = machine;
  machine.isShuttingDown = true;
  site.disturb(10);
  site.emit('restart', machine);
  await agent
    ?.call(() => agent.running?.stop())
    .catch(() => site.journal.log(`${machine.name} kills its agent`));
  agent?.end();
  // The script `stop-replicas`.
  for (const device of drbdOf(machine).devices.values()) if (!device.isPrimary) device.disconnect();
  await site.sleep(0.1);
  machine.disk.syncAll();
  halt(machine);
  switchOn(machine);
}

/** Kills the agent. It then starts again, as under systemd. */
export function killAgent(machine: Machine, agent = machine.agent): void {
  if (!agent?.isAlive) return;
  agent.end();
  machine.agent = null;
  machine.site.disturb(15);
  // The helper thaws them when it loses its connection.
  for (const container of machine.containers.values()) container.isFrozen = false;
  machine.kernel?.after(agentRestartMilliseconds, () => machine.isShuttingDown || startAgent(machine));
}

function startAgent(machine: Machine): void {
  const { name, site } = machine;
  if (machine.agentOutages > 0)
    return void machine.kernel?.after(agentRestartMilliseconds, () => startAgent(machine));
  const agent = new AgentProgram(machine);
  machine.agent = agent;
  site.disturb(8);
  const writeLine = (line: string): void => {
    site.journal.log(`    ${name}${line.slice('trivet'.length, -1)}`);
    if (line.search(programmingError) >= 0) site.journal.fail('no crash', `${name} has logged: ${line}`);
  };
  const log = createLog(writeLine);
  const run = async (): Promise<void> => {
    const paths = { image: configFile, bootPartition: null, collected: null, credentials: null };
    const ended = Promise.withResolvers<void>();
    const serve = async (running: Running): Promise<void> => {
      await serveAdminSocket(running.loaded.config.admin.socket, (call) => running.answer(call));
      agent.running = running;
    };
    await Promise.all([
      ended.promise,
      Running.start(paths, connectServiceManager({}), { log, writeLine }, ended).then(serve),
    ]);
  };
  agent.after(0, async () => {
    await run().catch((error: unknown) => log.fatal(messageOf(error)));
    machine.kernel?.after(0, () => killAgent(machine, agent));
  });
}
