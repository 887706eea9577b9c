/**
 * A program that requests a page from several machines until its standard input ends. Then it prints all
 * requests as JSON. It is a program of its own, so that it can run in another network namespace.
 * An empty line comes first, as soon as a request to each machine has ended.
 *
 *   node visitors.ts REQUESTS_PER_SECOND PORT HOST…
 */
import { text } from 'node:stream/consumers';
import { PageLoad } from '../../../testing/page-load.ts';
import { until } from '../../../testing/until.ts';

const [perSecond, port, ...hosts] = process.argv.slice(2);
const sources = hosts.map((host) => ({ name: host, host, port: Number(port) }));
const load = new PageLoad(sources, Number(perSecond));
await until('each machine was visited', () => hosts.every((host) => load.since([host]).length > 0));
process.stdout.write('\n');
await text(process.stdin);
await load.stop();
process.stdout.write(JSON.stringify(load.since(hosts)));
