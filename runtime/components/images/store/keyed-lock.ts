/** Returns a function that runs jobs with the same key one after the other. */
export function keyedLock() {
  const last = new Map<string, Promise<unknown>>();
  return <Result>(key: string, job: () => Promise<Result>): Promise<Result> => {
    const result = (last.get(key) ?? Promise.resolve()).then(job, job);
    last.set(key, result);
    return result.finally(() => last.get(key) === result && last.delete(key));
  };
}
