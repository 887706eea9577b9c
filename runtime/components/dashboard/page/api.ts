/** Keeps the session, and asks the node for views. */
import { useEffect, useState } from 'preact/hooks';

const storageKey = 'trivet-session';
const limitMilliseconds = 15_000;

export const session = {
  token: storage()?.getItem(storageKey) ?? '',
  /** Why the last session has ended. */
  notice: '',
  onChange: () => {},
};

/** A browser that blocks storage keeps the session only until the page is closed. */
function storage(): Storage | null {
  try {
    return localStorage;
  } catch {
    return null;
  }
}

function setSession(token: string, notice = ''): void {
  // Another tab may have stored a newer session.
  if (token !== '' || storage()?.getItem(storageKey) === session.token) storage()?.setItem(storageKey, token);
  Object.assign(session, { token, notice }).onChange();
}

export interface Failure {
  /** 0 if the node has not answered. */
  readonly code: number;
  readonly message: string;
}

interface Answer<Value> {
  readonly value?: Value | undefined;
  readonly failure?: Failure | undefined;
}

async function ask<Value>(method: string, path: string, token: string): Promise<Answer<Value>> {
  try {
    const headers = { authorization: `Bearer ${token}` };
    const answer = await fetch(`/api/${path}`, {
      method,
      headers,
      signal: AbortSignal.timeout(limitMilliseconds),
    });
    const value = await answer.json();
    return answer.ok ? { value } : { failure: { code: answer.status, message: String(value.message) } };
  } catch {
    return { failure: { code: 0, message: 'The machine does not answer.' } };
  }
}

export async function signIn(link: string): Promise<Failure | undefined> {
  const { value, failure } = await ask<{ session: string }>('POST', 'session', link);
  if (value === undefined) return failure;
  history.replaceState(null, '', '/');
  setSession(value.session);
  return undefined;
}

export function signOut(): void {
  void ask('DELETE', 'session', session.token);
  setSession('', 'You are signed out.');
}

/**
 * Asks again and again while the page is visible. After a passing failure, the last value stays.
 * @param seconds the pause between two requests; 0 stops them
 */
export function useView<Value>(name: string, query: Record<string, string> = {}, seconds = 2): Answer<Value> {
  const path = `${name}?${new URLSearchParams(query)}`;
  const [state, setState] = useState<Answer<Value> & { readonly path: string }>({ path });
  useEffect(() => {
    let [timer, isAsking, hasEnded] = [0, false, seconds === 0];
    const poll = async (): Promise<void> => {
      if (isAsking || hasEnded || document.hidden) return;
      clearTimeout(timer);
      isAsking = true;
      const { value, failure } = await ask<Value>('GET', path, session.token);
      isAsking = false;
      if (hasEnded) return;
      if (failure?.code === 401) return setSession('', failure.message);
      const isRefused = failure?.code === 403 || failure?.code === 404;
      setState((last) => ({
        path,
        failure,
        value: value ?? (last.path === path && !isRefused ? last.value : undefined),
      }));
      timer = window.setTimeout(poll, seconds * 1000);
    };
    void poll();
    document.addEventListener('visibilitychange', poll);
    return () => {
      hasEnded = true;
      clearTimeout(timer);
      document.removeEventListener('visibilitychange', poll);
    };
  }, [path, seconds]);
  return state.path === path ? state : {};
}
