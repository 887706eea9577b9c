// POST /SENSOR stores a reading. GET lists the newest ones.
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';
import postgres from 'postgres';

const title = 'Readings';
const sql = postgres({ onnotice: () => {} });
await sql`CREATE TABLE IF NOT EXISTS readings (id bigserial PRIMARY KEY, sensor text, value text)`;

async function answer(request) {
  if (request.method === 'POST') {
    await sql`INSERT INTO readings (sensor, value) VALUES (${request.url.slice(1)}, ${await text(request)})`;
    return 'stored\n';
  }
  const rows = await sql`SELECT sensor, value FROM readings ORDER BY id DESC LIMIT 100`;
  return `${title}\n${rows.map(({ sensor, value }) => `${sensor}: ${value}\n`).join('')}`;
}

createServer((request, response) => {
  response.setHeader('Content-Type', 'text/plain; charset=utf-8');
  answer(request).then(
    (body) => response.end(body),
    (error) => response.writeHead(503).end(`${error.message}\n`),
  );
}).listen(8080);
process.on('SIGTERM', () => process.exit());
