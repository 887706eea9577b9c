/** The file in which `trivet-network.service` tells the agent that the set-up page is open. */
import * as z from 'zod';
import { readRunFile } from '../../base/files/checked-json.ts';
import { type Problem, problemOf, thisNode } from '../../base/problems/problem.ts';

export const runDirectory = '/run/trivet-network';
export const openPageFile = `${runDirectory}/page.json`;

/**
 * The page's addresses on the machine's own Wi-Fi network, and on a cable that leads straight to a laptop.
 */
export const pageAddresses = { radio: '192.168.77.1', cable: '169.254.0.1' } as const;

const schema = z.object({
  /** The name of the set-up network; null if the machine has no free radio. */
  ssid: z.string().nullable(),
  /** The address that a machine with a fixed address has got from a new router. */
  leased: z.string().nullable(),
});
export type OpenPage = z.infer<typeof schema>;

/** The agent reports it itself, because a machine without a network may have no cluster yet. */
export function openPageProblems(file = openPageFile): readonly Problem[] {
  const page = readRunFile(file, schema);
  return page === null ? [] : [problemOf('SetUpPageOpen', thisNode, describePage(page))];
}

export function describePage({ ssid, leased }: OpenPage): string {
  const ways = [
    ...(ssid === null
      ? []
      : [`join the Wi-Fi network "${ssid}" with a phone, and open http://${pageAddresses.radio}`]),
    ...(leased === null ? [] : [`join the site's network with a phone, and open http://${leased}`]),
  ];
  const laptop = `connect a laptop to the machine with a cable, and open http://${pageAddresses.cable}`;
  return `The machine has no contact with its network. Check the cable and the router. To enter a new network, ${ways.join(', or ') || laptop}. The password is on the machine's label.`;
}
