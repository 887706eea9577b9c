/**
 * The baseline for the API's speed: an HTTP/2 server of Node that parses each body and sends it back. If a
 * request has no body, the server sends the previous body again. The server has no datastore and checks
 * nothing. It runs as its own process and prints its port.
 */
import http2 from 'node:http2';
import type { AddressInfo } from 'node:net';

const [key = '', cert = ''] = process.argv.slice(2).map((text) => Buffer.from(text, 'base64').toString());
const server = http2.createSecureServer({ key, cert, allowHTTP1: true });
let last = Buffer.from('{}');
server.on('request', (request, response) => {
  const pieces: Buffer[] = [];
  request.on('data', (piece: Buffer) => pieces.push(piece));
  request.on('end', () => {
    if (pieces.length > 0) last = Buffer.from(JSON.stringify(JSON.parse(Buffer.concat(pieces).toString())));
    response.writeHead(200, { 'content-type': 'application/json' });
    response.end(last);
  });
});
server.listen(0, '127.0.0.1', () => process.stdout.write(`${(server.address() as AddressInfo).port}\n`));
