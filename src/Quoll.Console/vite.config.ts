import { defineConfig, type Plugin } from 'vite';

async function hashOf(text: string) {
  const hash = new Uint8Array(await crypto.subtle.digest('SHA-256', new TextEncoder().encode(text)));
  return `'sha256-${btoa(String.fromCharCode(...hash))}'`;
}

/**
 * Puts the script and the styles into the page, because requests for them would delay its first frame. The content policy allows exactly
 * these two, nothing from elsewhere, and no text of a znode as HTML.
 */
const onePage: Plugin = {
  name: 'one-page',
  enforce: 'post',
  async generateBundle(_, files) {
    const take = (name: string) => {
      const file = files[name]!;
      delete files[name];
      return (file.type === 'chunk' ? file.code : String(file.source)).trim();
    };
    const [page, script, style] = [take('index.html'), take('app.js'), take('app.css')];
    if (/<\/script|<!--/i.test(script)) this.error('The script has text that would end its element in the page.');
    const source = page
      .replace(/ *<(script|link rel="stylesheet") .*\n/g, '')
      .replace('</head>', () => `<style>${style}</style></head>`)
      .replace('</body>', () => `<script>${script}</script></body>`);
    const policy =
      `default-src 'none'; script-src ${await hashOf(script)}; style-src ${await hashOf(style)}; connect-src 'self'; img-src data:; ` +
      "frame-ancestors 'none'; base-uri 'none'; form-action 'none'; require-trusted-types-for 'script'; trusted-types 'none'";
    this.emitFile({ type: 'asset', fileName: 'console.html', source: `${source}\n` });
    this.emitFile({ type: 'asset', fileName: 'policy.txt', source: `${policy}\n` });
  },
};

export default defineConfig({
  plugins: [onePage],
  build: {
    target: ['chrome123', 'firefox121', 'safari17.5'],
    modulePreload: false,
    cssCodeSplit: false,
    reportCompressedSize: false,
    rolldownOptions: { output: { format: 'iife', strict: true, entryFileNames: 'app.js', assetFileNames: 'app.[ext]' } },
  },
});
