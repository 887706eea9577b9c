/** The parts of Node's HTTP that open connections or ports by themselves. */
export { createServer as createHttpServer, request as httpRequest } from 'node:http';
export { Agent as HttpsAgent, createServer as createHttpsServer, request as httpsRequest } from 'node:https';
