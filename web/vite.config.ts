import { fileURLToPath } from 'node:url';
import { defineConfig } from 'vite';
import solid from 'vite-plugin-solid';
import { pageHead } from './page-head.ts';

const root = fileURLToPath(new URL('.', import.meta.url));

export default defineConfig({
  root,
  // Scripts find each other by relative paths, so one build works under any base path. The server completes those in the HTML.
  base: './',
  plugins: [pageHead(), solid()],
  // The editor asks for an older grammar. It gets the one of the brokers.
  resolve: { dedupe: ['@prometheus-io/lezer-promql'] },
  build: {
    outDir: '../dist/web',
    emptyOutDir: true,
    target: 'es2022',
    assetsInlineLimit: 0,
    // The licences of the libraries in the pages. `npm run package` adds them to THIRD-PARTY.md.
    license: { fileName: 'licenses.md' },
    rollupOptions: { input: ['index', 'inspect', 'login', 'login-link'].map((page) => `${root}${page}.html`) },
  },
  server: { proxy: { '^/(api|prometheus)/': { target: 'http://127.0.0.1:8080', ws: true } } },
});
