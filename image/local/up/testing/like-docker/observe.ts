/** Takes the project through a start, a crash, a power cut and a second version, under Docker or Trivet. */
import { setTimeout as pause } from 'node:timers/promises';
import { until } from '../../../../../runtime/testing/until.ts';
import { afterCrash, afterPowerCut, firstStart, prelude, secondVersion } from './observations.ts';
import { setVersion } from './write-project.ts';

export interface Engine {
  /** Starts the project in its present version. */
  readonly up: () => Promise<unknown>;
  /** Resolves with the output of a shell script in the service's container. */
  readonly exec: (service: string, script: string) => Promise<string>;
  /** Kills everything, and starts the engine again. */
  readonly cutPower: () => Promise<unknown>;
}

/** By `STAGE: SERVICE: TITLE`. */
export type Answers = Record<string, string>;

const limitSeconds = 900;
const separator = '--next--';

export async function observe(folder: string, { up, exec, cutPower }: Engine): Promise<Answers> {
  const answers: Answers = {};
  const ask = async (stage: string, services: typeof firstStart): Promise<void> => {
    for (const [service, scripts] of Object.entries(services)) {
      const all = Object.values(scripts).map((script) => `( ${script} ) 2>/dev/null; echo ${separator}`);
      const outputs = (await exec(service, `${prelude}${all.join('\n')}`)).split(separator);
      for (const [index, title] of Object.keys(scripts).entries())
        answers[`${stage}: ${service}: ${title}`] = outputs[index]!.trim().replace(/\s+/g, ' ');
    }
  };
  const untilTrue = (service: string, test: string) =>
    until(test, () => pause(2_000).then(() => exec(service, `${prelude}${test}`)), limitSeconds, /./);
  const hasLines = (file: string, count: number) => `[ $(lines ${file}) -ge ${count} ]`;
  const serves = `get 127.0.0.1:3000 host && get my_db:9200 host && get vpn:81 host && get web:8000 host`;
  /** A service that would wrongly run again has the time of two turns of the worker to do so. */
  const untilCalm = async (starts: number): Promise<void> => {
    const others = ['/notes/behind', '/notes/after-healthy'].map((file) => hasLines(file, starts));
    await untilTrue('app', [serves, ...others, hasLines('/notes/retries', 4)].join(' && '));
    const turns = Number(await exec('app', `${prelude}lines /notes/worker`));
    await untilTrue('app', hasLines('/notes/worker', turns + 2));
  };

  await up();
  await untilCalm(1);
  await ask('first start', firstStart);

  // The container may end before the engine has answered.
  await exec('app', 'kill -USR1 1').catch(() => {});
  await untilTrue('app', `${hasLines('/own-starts', 2)} && ${serves}`);
  await ask('after a crash', afterCrash);

  await cutPower();
  await untilCalm(2);
  await ask('after a power cut', afterPowerCut);

  setVersion(folder, 2);
  await up();
  await untilTrue('image-says', '[ $VERSION = 2 ]');
  await untilTrue('app', '[ $VERSION = 2 ]');
  await untilCalm(2);
  await ask('second version', secondVersion);
  return answers;
}
