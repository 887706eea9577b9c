/** Sends a machine's reports to `trivet factory install`. */
import { readBody } from '../../base/http/read-body.ts';
import { send } from '../../base/http/send.ts';
import { messageOf } from '../../base/message-of.ts';
import { answerSchema, type FactoryAnswer, type FactoryReport } from './factory-protocol.ts';
import type { InstallerHost } from './installer-host.ts';

const maxAnswerBytes = 2 ** 20;

export async function sendReport(url: string, report: FactoryReport): Promise<FactoryAnswer> {
  // The image's proxy is that of the customer's network.
  const options = { body: JSON.stringify(report), environment: {}, limitMilliseconds: 20_000 };
  const answer = await send(new URL(url), options);
  const body = String(await readBody(answer, maxAnswerBytes));
  if (answer.statusCode !== 200) throw new Error(body.slice(0, 200));
  return answerSchema.parse(JSON.parse(body));
}

/** Repeats the report until it is answered, because the factory's command may be started again later. */
export async function deliverReport(
  deliver: () => Promise<FactoryAnswer>,
  { tell, pauseOneSecond }: Pick<InstallerHost, 'tell' | 'pauseOneSecond'>,
): Promise<FactoryAnswer> {
  for (let attempts = 1; ; attempts += 1) {
    try {
      return await deliver();
    } catch (error) {
      if (attempts % 300 === 20)
        tell(`Waiting for "trivet factory install" on the factory's network: ${messageOf(error)}`);
    }
    await pauseOneSecond();
  }
}

/** Runs an installer whose texts also go to the factory. Resolves with its result when that has arrived. */
export async function withReports(
  host: InstallerHost,
  url: string,
  install: (host: InstallerHost) => Promise<boolean>,
): Promise<boolean> {
  let sent: Promise<unknown> = Promise.resolve();
  let outcome = '';
  const tell = (line: string): void => {
    host.tell(line);
    const text = line.replaceAll(/\s+/g, ' ').slice(0, 1_000);
    if (/^(NOT INSTALLED|FAILED|INSTALLED|ALREADY INSTALLED)/.test(text)) outcome = text;
    sent = sent.then(() => sendReport(url, { kind: 'installing', text })).catch(() => {});
  };
  const restarts = await install({ ...host, tell, reportUrl: url });
  await sent;
  await deliverReport(
    () => sendReport(url, { kind: restarts ? 'installed' : 'refused', text: outcome }),
    host,
  );
  return restarts;
}
