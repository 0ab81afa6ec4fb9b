import { useEffect, useRef } from 'preact/hooks';
import { readLines } from './api';

const RETRY = 5000;

/** A page that the user only passes opens no feed. */
const START = 500;

/** Browsers allow a server only six connections, so only one visible window has a feed. Locks need HTTPS or localhost. */
async function inOneWindow(read: () => Promise<void>) {
  if (window.isSecureContext) await navigator.locks.request('feed', { ifAvailable: true }, lock => lock && read());
  else if (document.hasFocus()) await read();
}

/**
 * Follows the server's feed, and calls `renew` after changes of a znode or below it: at most once in `pause` milliseconds.
 * Without a feed it calls `renew` regularly, whose own questions show the reason. A null path follows nothing.
 */
export function useChanges(below: string | null, renew: () => void, pause = 2000) {
  const newest = useRef(renew);
  newest.current = renew;
  useEffect(() => {
    if (below === null) return;
    let left = new AbortController(),
      timer = 0,
      renewedAt = 0;
    const follow = async ({ signal }: AbortController) => {
      // The page may have missed changes before the feed began.
      let isStale = true;
      const take = (line: string) => {
        isStale ||= 'withheld' in (JSON.parse(line) as object);
        if (!isStale || Date.now() - renewedAt < pause) return;
        [isStale, renewedAt] = [false, Date.now()];
        newest.current();
      };
      const read = () => readLines(`changes?after=now&show=counts&below=${encodeURIComponent(below)}`, signal, take);
      await Promise.allSettled([inOneWindow(read)]);
      if (signal.aborted) return;
      newest.current();
      timer = window.setTimeout(restart, RETRY);
    };
    const stop = () => {
      left.abort();
      clearTimeout(timer);
    };
    const restart = () => {
      stop();
      left = new AbortController();
      if (!document.hidden) timer = window.setTimeout(() => follow(left), START);
    };
    document.addEventListener('visibilitychange', restart);
    window.addEventListener('blur', restart);
    restart();
    return () => {
      stop();
      window.removeEventListener('blur', restart);
      document.removeEventListener('visibilitychange', restart);
    };
  }, [below, pause]);
}
