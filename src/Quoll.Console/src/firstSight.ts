import { useEffect, useState } from 'preact/hooks';

let isSeen = false;

/**
 * Resolves when the first frame is on the screen. Work that begins earlier competes with the browser's painting on a small machine. A
 * hidden tab paints nothing, hence the time limit.
 */
export const firstSight = new Promise(resolve => {
  new PerformanceObserver(resolve).observe({ type: 'paint', buffered: true });
  setTimeout(resolve, 200);
}).then(() => (isSeen = true));

export function useIsSeen() {
  const [seen, set] = useState(isSeen);
  useEffect(() => void firstSight.then(set), []);
  return seen;
}
