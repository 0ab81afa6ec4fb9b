// Opens a server's console, and prints the sentence on top whenever it changes: node test/live.mjs http://127.0.0.1:8080
import { launch } from '../browser.mjs';

const browser = await launch();
const page = await browser.newPage();
await page.exposeFunction('say', text => console.log(text));
page.on('pageerror', error => console.log(`exception: ${error.message}`));
await page.goto(process.argv[2]);
await page.evaluate(() => {
  let last = '';
  const look = () => {
    const text = document.querySelector('h1')?.textContent ?? '';
    if (text !== last) window.say((last = text));
  };
  new MutationObserver(look).observe(document.body, { childList: true, subtree: true, characterData: true });
  look();
});
process.stdin.resume().on('end', () => browser.close());
