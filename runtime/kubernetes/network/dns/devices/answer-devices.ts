/**
 * Answers a question about `NAME.local`. The site's name servers come first, because a company may have a
 * domain such as `corp.local`. If they do not know the name, the devices on the site's networks are asked.
 */
import type { MonotonicClock } from '../../../../base/clock.ts';
import { within } from '../../../../base/within.ts';
import { readMachineDns } from '../machine-dns.ts';
import { codes, type Question, recordTypes, writeAddress, writeAnswer } from '../message.ts';
import { ttlSeconds } from '../zone.ts';
import { DeviceAddresses } from './device-addresses.ts';

/** @param askServers forwards the question. Its answer stands unless a device has the name. */
export type AnswerDevice = (
  question: Question,
  askServers: () => Promise<Buffer | null>,
) => Promise<Buffer | null>;

/** After this time without an answer of the name servers, the devices are asked too. */
const serverPatienceMilliseconds = 1_000;
/**
 * With the search domain `local`, each short name is also tried as `NAME.local`. The name servers' answer
 * then waits only this long for a device. The lookup continues, and fills the cache.
 */
const searchPatienceMilliseconds = 250;

export function answerDevices(
  clock: MonotonicClock,
  devices = new DeviceAddresses(clock),
  searches = () => readMachineDns().searches,
): AnswerDevice {
  const lookUp = async (name: string): Promise<readonly string[]> => {
    const lookup = devices.lookUp(name);
    const isSearched = searches().some((domain) => /^local\.?$/i.test(domain));
    return (await (isSearched ? within(searchPatienceMilliseconds, lookup, clock) : lookup)) ?? [];
  };
  return async (question, askServers) => {
    const cached = devices.cached(question.name);
    if (cached !== null) return cached.length > 0 ? answerWith(question, cached) : askServers();
    const outside = askServers();
    if (isKnown(await within(serverPatienceMilliseconds, outside, clock))) return outside;
    const found = lookUp(question.name);
    const known = outside.then(async (answer) => (isKnown(answer) ? [] : found));
    const addresses = await Promise.race([known, found]);
    return addresses.length > 0 ? answerWith(question, addresses) : outside;
  };
}

function isKnown(answer: Buffer | null): boolean {
  return answer !== null && (answer.readUInt8(3) & 0xf) === codes.ok;
}

/** Other types get an answer without records, because "no such name" would make clients drop the address. */
function answerWith(question: Question, addresses: readonly string[]): Buffer {
  const isWanted = question.type === recordTypes.A || question.type === recordTypes.ANY;
  const records = (isWanted ? addresses : []).map((address) => ({
    name: '',
    type: recordTypes.A,
    ttlSeconds,
    data: writeAddress(address),
  }));
  return writeAnswer(question, { code: codes.ok, records }, question.maxBytes);
}
