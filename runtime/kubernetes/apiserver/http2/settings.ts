/** The SETTINGS frames of this server and of its clients. (RFC 9113, 6.5) */
import { type Frame, frameTypes, Http2Error, maxPayloadBytes, maxWindowBytes } from './frames.ts';
import type { Http2Limits } from './limits.ts';

export const settingIds = {
  headerTableSize: 1,
  enablePush: 2,
  maxConcurrentStreams: 3,
  initialWindowSize: 4,
  maxFrameSize: 5,
  maxHeaderListSize: 6,
} as const;

const settingBytes = 6;

export function serverSettings({ maxStreams, streamWindowBytes, maxHeaderBytes }: Http2Limits): Frame {
  return settingsFrame([
    [settingIds.maxConcurrentStreams, maxStreams],
    [settingIds.initialWindowSize, streamWindowBytes],
    [settingIds.maxHeaderListSize, maxHeaderBytes],
  ]);
}

export function settingsFrame(settings: readonly (readonly [id: number, value: number])[]): Frame {
  const payload = Buffer.alloc(settings.length * settingBytes);
  for (const [index, [id, value]] of settings.entries()) {
    payload.writeUInt16BE(id, index * settingBytes);
    payload.writeUInt32BE(value, index * settingBytes + 2);
  }
  return { type: frameTypes.settings, flags: 0, streamId: 0, payload };
}

/**
 * Returns the client's new window for each stream, or null if the settings do not change it. No other setting
 * affects this server.
 * @throws Http2Error if a value is out of range
 */
export function readSettings(payload: Buffer): number | null {
  let windowBytes: number | null = null;
  for (let at = 0; at < payload.length; at += settingBytes) {
    const id = payload.readUInt16BE(at);
    const value = payload.readUInt32BE(at + 2);
    if (id === settingIds.enablePush && value > 1)
      throw new Http2Error('protocol', 'SETTINGS_ENABLE_PUSH must be 0 or 1');
    if (id === settingIds.maxFrameSize && (value < maxPayloadBytes || value >= 2 ** 24))
      throw new Http2Error('protocol', 'SETTINGS_MAX_FRAME_SIZE must be from 2^14 to 2^24 - 1');
    if (id !== settingIds.initialWindowSize) continue;
    if (value > maxWindowBytes)
      throw new Http2Error('flowControl', 'SETTINGS_INITIAL_WINDOW_SIZE must be below 2^31');
    windowBytes = value;
  }
  return windowBytes;
}
