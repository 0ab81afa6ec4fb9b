// Measures the time from the start of a navigation until the browser has painted the overview, and then its charts. Each round has a
// new tab, and the server forbids caching. The floor is the plain text at /livez.
//   node first-sight.mjs http://127.0.0.1:8080
import { launch } from './browser.mjs';

const ROUNDS = 15;
const browser = await launch();
const window = await browser.newContext({ viewport: { width: 1440, height: 900 } });
await window.newPage(); // keeps the window open

async function measure(path, type, name) {
  const page = await window.newPage();
  await page.waitForTimeout(700); // for the tab's process to start
  await page.goto(new URL(path, process.argv[2]).href, { waitUntil: 'commit' });
  await page.waitForTimeout(500); // a question to the page would delay it
  const painted = await page.evaluate(
    ([type, name]) =>
      new Promise(resolve =>
        new PerformanceObserver(list => {
          const found = list.getEntries().find(entry => (entry.identifier ?? entry.name) === name);
          if (found) resolve(Math.round(found.startTime));
        }).observe({ type, buffered: true }),
      ),
    [type, name],
  );
  await page.close();
  return painted;
}

const times = { floor: [], overview: [], charts: [] };
for (let round = 0; round < ROUNDS; round++) {
  times.floor.push(await measure('/livez', 'paint', 'first-contentful-paint'));
  times.overview.push(await measure('/', 'element', 'overview'));
  times.charts.push(await measure('/', 'element', 'charts'));
}
for (const [name, all] of Object.entries(times)) {
  all.sort((a, b) => a - b);
  console.log(`${name}: median ${all[ROUNDS >> 1]} ms, from ${all[0]} to ${all.at(-1)}`);
}
await browser.close();
