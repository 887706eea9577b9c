/** The protobuf messages of gnostic (`OpenAPIv2.proto`). The API server writes OpenAPI v2 with them. */
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import type protobuf from 'protobufjs';
import { parseProtos } from '../protobuf/read.ts';

/** @param goRoot the directory that contains `github.com/`. */
export async function readOpenApiMessages(goRoot: string): Promise<protobuf.Root> {
  const file = 'github.com/google/gnostic-models/openapiv2/OpenAPIv2.proto';
  const any = { file: 'any.proto', text: 'syntax = "proto3"; package google.protobuf; message Any {}' };
  const messages = parseProtos([any, { file, text: await readFile(path.join(goRoot, file), 'utf8') }]);
  messages.resolveAll();
  return messages;
}
