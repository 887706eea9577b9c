/** Adds the `.local` names of the site's devices to the names outside of the cluster. */
import type { MonotonicClock } from '../../../base/clock.ts';
import type { AnswerDevice } from './devices/answer-devices.ts';
import { readQuestion } from './message.ts';
import type { Upstream } from './upstream.ts';

/** Only one label, so that longer names with a search domain such as `corp.local` never wait for a device. */
const deviceName = /^[a-z0-9][a-z0-9_-]*\.local$/;

export function withDevices(servers: Upstream, clock: MonotonicClock): Upstream {
  let loaded: Promise<AnswerDevice> | undefined;
  return {
    ask: async (message, isTcp) => {
      const askServers = () => servers.ask(message, isTcp);
      const question = readQuestion(message);
      if (typeof question !== 'object' || !question?.isInternet || !deviceName.test(question.name))
        return askServers();
      loaded ??= import('./devices/answer-devices.ts').then(({ answerDevices }) => answerDevices(clock));
      return (await loaded)(question, askServers);
    },
  };
}
